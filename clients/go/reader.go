// Package tenure lets a program work only while this pod holds a Tenure lease, and
// says under which generation.
//
//	term, err := tenure.Held(ctx, "billing")
//	if err != nil {
//		return err
//	}
//	defer term.Close()
//	return bill(term) // each transaction goes through term.Fenced
//
// Standard library only. Everything here may be shared by goroutines.
package tenure

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	answerWithin  = time.Second // a sidecar silent for so long is lost
	askEvery      = time.Second // during a term
	largestAnswer = 64 * 1024
	largestReason = 300              // characters
	unheard       = 20 * time.Second // between questions while not held
	reopenAfter   = 500 * time.Millisecond
	backlogRetry  = 20 * time.Millisecond
	tooLate       = notHeld("past the time it was told")
	noAnswer      = notHeld("no answer within a second")
	stalled       = 100 * time.Millisecond // see askPatiently
)

var digits = regexp.MustCompile(`^[1-9][0-9]{0,15}$`)

// ErrNotHeld is what errors.Is finds in an error that says why there is no
// authority to write.
var ErrNotHeld = errors.New("the lease is not held")

type notHeld string

func (why notHeld) Error() string        { return string(why) }
func (why notHeld) Is(target error) bool { return target == ErrNotHeld }

// Claim is one answer, good for as long as the sidecar said.
type Claim struct {
	generation int64
	holder     string
	lease      string
	until      time.Duration // of sinceBoot
	why        notHeld
	status     int    // of a refusal; 0: none was heard
	reason     string // of a refused grant, as one word
	proving    bool   // the sidecar is proving that the key's holder is dead
	document   string // the response about a lock, worker or shard
}

// Generation is what to attach to a write that begins now, or ErrNotHeld.
func (c Claim) Generation() (int64, error) {
	switch {
	case c.generation == 0 && c.why == "":
		return 0, notHeld("not asked yet")
	case c.generation == 0:
		return 0, c.why
	case c.Left() == 0:
		return 0, tooLate
	}
	return c.generation, nil
}

// Holder is as a Term's; "" if not held.
func (c Claim) Holder() string { return c.holder }

// Lease is as a Term's; "" if not held.
func (c Claim) Lease() string { return c.lease }

// Left is how long it is still good, if nothing takes the lease away.
func (c Claim) Left() time.Duration {
	if c.generation == 0 {
		return 0
	}
	return max(c.until-sinceBoot(), 0)
}

// Reader asks one sidecar about one lease. The zero Reader will do where the
// sidecar has only one.
type Reader struct {
	Lease   string        // needed only where the sidecar has several
	Address string        // a Unix socket's path, or "127.0.0.1:7421"; else by the environment
	Timeout time.Duration // how long Held waits; 0: until its context ends
}

// Held waits until this pod holds the lease. The error is ErrNotHeld after
// Timeout, that of ctx if it ended, and a *SetupError if the sidecar does not have
// this lease. The term ends with ctx, too. Close it when the work has stopped: a
// handover waits for that.
func (r Reader) Held(ctx context.Context) (*Term, error) {
	term, err := r.held(ctx, keptUntilAbandoned)
	if err != nil {
		return nil, err
	}
	return closeWhenDropped(ctx, term), nil
}

func (r Reader) held(ctx context.Context, kept keeping) (*Term, error) {
	wait := beginWait(r.within(ctx).address(), demand{kind: termKind, route: "/v1/term", lease: r.Lease})
	defer wait.stop()
	granted, claim := wait.acquire(ctx, max(r.Timeout, 0), mayBeGranted)
	switch {
	case granted != nil:
		return beginGrant(ctx, granted, claim, kept), nil
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case !mayBeGranted(claim):
		return nil, &SetupError{string(claim.why)}
	case claim.reason == "standby":
		claim.why += "; allow a longer timeout, or move the lease with `tenure hand-over`"
	}
	return nil, notHeld(fmt.Sprintf("not held within %v: %s", r.Timeout, claim.why))
}

func mayBeGranted(refusal Claim) bool {
	return refusal.status != http.StatusNotFound && refusal.status != http.StatusBadRequest
}

// Ask is the Claim of this moment, within a second, or two beside other calls.
func (r Reader) Ask() Claim { return r.within(context.Background()).query("").wait() }

// A hand-over waits for the validity of the last response, so a caller that
// asks again anyway requests a short one.
const shortValidity = "Tenure-Validity-Ms: 10000\r\n"

func (r Reader) askAgain() Claim { return r.query(shortValidity).wait() }

// Watch gives a Claim at once, then whenever something may have changed, until
// `give` returns false or ctx ends.
func (r Reader) Watch(ctx context.Context, give func(Claim) bool) {
	r = r.within(ctx)
	cues := cues{reader: r}
	defer cues.close()
	for claim := r.askAgain(); give(claim) && ctx.Err() == nil; claim = r.askAgain() {
		if claim.generation == 0 {
			cues.wait(ctx, unheard)
		} else {
			cues.wait(ctx, claim.Left())
		}
	}
}

// Held is Reader{Lease: lease}.Held(ctx).
func Held(ctx context.Context, lease string) (*Term, error) {
	return Reader{Lease: lease}.Held(ctx)
}

// Ask is Reader{Lease: lease}.Ask().
func Ask(lease string) Claim { return Reader{Lease: lease}.Ask() }

// Watch is Reader{Lease: lease}.Watch(ctx, give).
func Watch(ctx context.Context, lease string, give func(Claim) bool) {
	Reader{Lease: lease}.Watch(ctx, give)
}

// cues say when to ask again. An event of /v1/watch is only a cue, as it may be
// old; so is the end of the stream, which is opened again.
type cues struct {
	reader  Reader
	stream  net.Conn
	release func() // of the stream's permit
	lost    bool
}

// wait ends when a cue comes, after atMost, or with ctx.
func (c *cues) wait(ctx context.Context, atMost time.Duration) {
	end := time.Now().Add(atMost)
	if c.stream == nil {
		if c.lost {
			select {
			case <-ctx.Done():
			case <-time.After(min(reopenAfter, atMost)):
			}
		}
		if c.release = c.reader.watchPermit(); c.release == nil {
			c.lost = true // the caller polls
			return
		}
		stream, err := c.reader.open("/v1/watch", min(answerWithin, atMost), "")
		if err != nil {
			c.release()
			c.lost = true
			return
		}
		c.stream = stream
	}
	stream := c.stream
	stream.SetDeadline(end)
	defer context.AfterFunc(ctx, func() { stream.SetDeadline(time.Unix(1, 0)) })()
	_, err := stream.Read(make([]byte, largestAnswer))
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		c.close()
		c.lost = true
	}
}

func (c *cues) close() {
	if c.stream != nil {
		c.stream.Close()
		c.release()
	}
	c.stream = nil
}

// askPatiently asks again if the request outlasted its timeout, which means that
// this process was stalled: any answer is old, and a timeout is not the sidecar's fault.
func askPatiently(ask func() Claim) Claim {
	began := sinceBoot()
	claim := ask()
	if sinceBoot()-began > answerWithin+stalled {
		claim = ask()
	}
	return claim
}

func (r Reader) ask(within time.Duration, headers string) Claim {
	asked := sinceBoot() // before asking: the answer may be slow (S1)
	connection, err := r.open("/v1/generation", within, headers)
	if err != nil {
		return r.silence(err)
	}
	defer connection.Close()
	whole, err := io.ReadAll(io.LimitReader(connection, largestAnswer))
	if err != nil {
		return r.silence(err)
	}
	answer, err := http.ReadResponse(bufio.NewReader(bytes.NewReader(whole)), nil)
	if err != nil {
		return r.silence(err)
	}
	defer answer.Body.Close()
	document, err := io.ReadAll(answer.Body)
	if err != nil {
		return r.silence(err)
	}
	return read(answer.StatusCode, document, asked)
}

// within is the Reader of the fake sidecar that answers for ctx, if there is one.
func (r Reader) within(ctx context.Context) Reader {
	if fake := fakeAddress(ctx); fake != "" {
		r.Address = fake
	}
	return r
}

func (r Reader) address() string {
	if r.Address != "" {
		return r.Address
	}
	if named := os.Getenv("TENURE_SOCKET"); named != "" {
		return named
	}
	return usualSocket()
}

// usualSocket is where `tenure run` puts it. No second path is tried: another
// sidecar may be there.
func usualSocket() string {
	inPod := os.Getenv("KUBERNETES_SERVICE_HOST") != ""
	if named := os.Getenv("TENURE_STATUS_SOCKET"); named != "" && !inPod {
		switch {
		case named == "none":
			return "/dev/null"
		case strings.Contains(named, "/"):
			return named
		}
		return "./" + named
	}
	file := "/tenure/tenure.sock"
	if instance := os.Getenv("TENURE_INSTANCE"); instance != "" {
		file = "/tenure/tenure-" + instance + ".sock"
	}
	if folder := os.Getenv("XDG_RUNTIME_DIR"); folder != "" {
		return folder + file
	}
	if !inPod && os.Geteuid() != 0 {
		if folder := os.Getenv("XDG_STATE_HOME"); folder != "" {
			return folder + file
		}
		if home := os.Getenv("HOME"); home != "" {
			return home + "/.local/state" + file
		}
	}
	return "/run" + file
}

func (r Reader) open(path string, within time.Duration, headers string) (net.Conn, error) {
	return dial(context.Background(), r.address(), "GET "+path+leaseQuery(r.Lease), within, headers)
}

// dial sends one request. One deadline for all of it: an answer that comes
// byte by byte is no answer.
func dial(
	ctx context.Context, address, request string, within time.Duration, headers string,
) (net.Conn, error) {
	// Under `tenure exec`, the response binds the sidecar only while the command runs.
	if work, err := strconv.ParseUint(os.Getenv("TENURE_GENERATION"), 10, 63); err == nil {
		headers += fmt.Sprintf("Tenure-Work: %d\r\n", work)
	}
	deadline := time.Now().Add(within)
	connection, err := connect(ctx, address, deadline)
	if err != nil {
		return nil, err
	}
	connection.SetDeadline(deadline)
	_, err = fmt.Fprintf(connection, "%s HTTP/1.1\r\nHost: localhost\r\n%s"+
		"Accept: application/json\r\nConnection: close\r\n\r\n", request, headers)
	if err != nil {
		connection.Close()
		return nil, err
	}
	return connection, nil
}

func connect(ctx context.Context, address string, deadline time.Time) (net.Conn, error) {
	if isFake(address) {
		return dialFake(address), nil
	}
	network := "tcp"
	if strings.Contains(address, "/") {
		network = "unix"
	}
	dialer := net.Dialer{Deadline: deadline}
	connection, err := dialer.DialContext(ctx, network, address)
	// Many locks or shards can fill the socket's backlog for a moment.
	for end := time.Now().Add(answerWithin); errors.Is(err, syscall.EAGAIN) && time.Now().Before(end); {
		pause(ctx, min(backlogRetry, time.Until(deadline)))
		connection, err = dialer.DialContext(ctx, network, address)
	}
	return connection, err
}

func (r Reader) silence(err error) Claim {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return Claim{why: noAnswer}
	}
	claim := Claim{why: notHeld("no sidecar answers at " + r.address() + ": " + err.Error())}
	if errors.Is(err, os.ErrPermission) {
		claim.reason = "denied"
	}
	return claim
}

func read(status int, document []byte, asked time.Duration) Claim {
	var told struct{ Identity string }
	json.Unmarshal(document, &told) // readAs refuses an empty holder
	return readAs(status, document, asked, told.Identity)
}

// readAs: an answer that is not understood is no authority.
func readAs(status int, document []byte, asked time.Duration, holder string) Claim {
	var told struct {
		Error, Generation, Lease string
		RemainingMs              struct{ ToRenewBy int32 }
	}
	err := json.Unmarshal(document, &told)
	switch status {
	case http.StatusOK:
	case http.StatusConflict:
		return Claim{why: "standby", status: status}
	case http.StatusServiceUnavailable:
		return Claim{why: "uncertain", status: status}
	default:
		why := fmt.Sprintf("the sidecar answered %d", status)
		if said := strings.Fields(told.Error); len(said) > 0 {
			why += fmt.Sprintf(": %.*s", largestReason, strings.Join(said, " "))
		}
		return Claim{why: notHeld(why), status: status}
	}
	if err != nil || !digits.MatchString(told.Generation) || holder == "" {
		return Claim{why: "the answer was not understood"}
	}
	generation, _ := strconv.ParseInt(told.Generation, 10, 64) // 16 digits fit
	left := time.Duration(told.RemainingMs.ToRenewBy) * time.Millisecond
	return Claim{generation: generation, holder: holder, lease: told.Lease, until: asked + left}
}
