package tenure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	noSidecar = 30 * time.Second // as in `tenure exec`
	connected = 2 * time.Second  // an attempt that took this long had a connection
	// How long a call may outlast the deadline of its context, to name the holder.
	explainWithin = 100 * time.Millisecond
	podFolder     = "/run/tenure-control"
)

const remedy = "in a pod, add the annotation tenure.dev/control; " +
	"elsewhere start `tenure run` or set TENURE_CONTROL_SOCKET"

// SetupError says that the call or the pod's setup is wrong, so that trying again does
// not help. It does not match ErrNotHeld.
type SetupError struct{ why string }

// NewSetupError returns a *SetupError with this message, for an application's tests.
func NewSetupError(message string) *SetupError { return &SetupError{message} }

func (e *SetupError) Error() string { return e.why }

var (
	errNilWork   = &SetupError{"the work must not be nil"}
	errNilOption = &SetupError{"an option must not be nil"}
)

// Control uses a sidecar's control socket. The zero Control will do where the
// sidecar has only one lease, and for locks and shards.
type Control struct {
	Lease   string        // needed only where the sidecar has several
	Socket  string        // a path; else TENURE_CONTROL_SOCKET, else as for `tenure exec`
	Timeout time.Duration // how long Once and Lock wait; 0: until the context ends; negative: one try
}

// waitEnded says that the deadline of the caller's context has ended a wait.
type waitEnded struct{ error }

func (e waitEnded) Unwrap() error { return e.error }

// acquire returns a grant, or the last refusal and an error. That is ErrNotHeld
// unless the setup is wrong.
func (c Control) acquire(ctx context.Context, wanted demand) (*grant, Claim, error) {
	path, err := c.path(ctx)
	if err != nil {
		return nil, Claim{}, err
	}
	waiting := beginWait(path, wanted)
	defer waiting.stop()
	var hopeless error
	tried := sinceBoot()
	reached := tried
	retry := func(refusal Claim) bool {
		if wanted.restarting && (refusal.status == 0 || refusal.reason == "forbidden") {
			return true
		}
		if refusal.status != 0 || sinceBoot()-tried > connected {
			reached = sinceBoot()
		}
		tried = sinceBoot()
		hopeless = setupError(path, refusal)
		return hopeless == nil && !slices.Contains(wanted.final, refusal.reason) && tried-reached < noSidecar
	}
	granted, claim := waiting.acquire(ctx, c.Timeout, retry)
	switch {
	case granted != nil || hopeless != nil:
		return granted, claim, hopeless
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return nil, claim, waitEnded{fmt.Errorf("%w: %w: %s; %s",
			wanted.failure, context.Cause(ctx), waiting.cause(explainWithin), wanted.remedy)}
	case ctx.Err() != nil:
		return nil, claim, fmt.Errorf("%w: %w", wanted.failure, context.Cause(ctx))
	case claim.status == 0:
		claim.why += notHeld("; " + silenceRemedy(path, claim.why))
	case claim.reason == "busy" && wanted.kind == lockKind:
		busy := &BusyError{why: claim.why + "; " + wanted.remedy}
		json.Unmarshal([]byte(claim.document), busy) // the holder is optional
		return nil, claim, busy
	case claim.reason == "busy", claim.reason == "standby":
		claim.why += "; " + wanted.remedy
	}
	return nil, claim, wanted.failure + ": " + claim.why
}

// silenceRemedy advises the annotation only if nothing shows that it is in effect.
func silenceRemedy(path string, why notHeld) string {
	_, err := os.Stat(path)
	inEffect := err == nil || filepath.Dir(path) == podFolder
	named := strings.Contains(string(why), path)
	switch {
	case inEffect && named:
		return "the sidecar has crashed or is restarting: see its log"
	case inEffect:
		return "the sidecar at " + path + " is frozen or overloaded: see its log"
	case named:
		return remedy
	}
	return noSocket(path)
}

// setupError is nil if waiting may help.
func setupError(path string, refusal Claim) error {
	switch {
	case refusal.reason == "forbidden":
		return &SetupError{string(refusal.why)}
	case refusal.status == http.StatusConflict, refusal.status == http.StatusServiceUnavailable:
		return nil
	case refusal.status != 0:
		return &SetupError{string(refusal.why)}
	case refusal.reason == "denied":
		return &SetupError{"permission denied (set the pod's fsGroup); " + noSocket(path)}
	}
	if _, err := os.Stat(filepath.Dir(path)); errors.Is(err, fs.ErrNotExist) {
		return &SetupError{noSocket(path)}
	}
	return nil
}

func noSocket(path string) string {
	return "no control socket at " + path + ": " + remedy
}

// path is the socket as dial takes it.
func (c Control) path(ctx context.Context) (string, error) {
	if fake := fakeAddress(ctx); fake != "" {
		return fake, nil
	}
	path := c.socket()
	if path == "none" {
		return "", &SetupError{noSocket(path)}
	}
	if !strings.Contains(path, "/") {
		path = "./" + path
	}
	return path, nil
}

func (c Control) socket() string {
	if c.Socket != "" {
		return c.Socket
	}
	if named := os.Getenv("TENURE_CONTROL_SOCKET"); named != "" {
		return named
	}
	file := "/control.sock"
	if instance := os.Getenv("TENURE_INSTANCE"); instance != "" {
		file = "/control-" + instance + ".sock"
	}
	if folder := userFolder(); folder != "" && os.Getenv("KUBERNETES_SERVICE_HOST") == "" {
		return folder + "/tenure" + file
	}
	return podFolder + file
}

// userFolder holds the sockets outside a pod, or is "" if they are under /run.
func userFolder() string {
	if folder := os.Getenv("XDG_RUNTIME_DIR"); folder != "" || os.Geteuid() == 0 {
		return folder
	}
	if folder := os.Getenv("XDG_STATE_HOME"); folder != "" || os.Getenv("HOME") == "" {
		return folder
	}
	return os.Getenv("HOME") + "/.local/state"
}
