package tenure

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	fakePrefix     = "\x00fake/" // no variable can have this in its value
	checkHoldEvery = 20 * time.Millisecond
)

// fakes guards all fake sidecars and their requests.
var fakes = struct {
	sync.Mutex
	count     int
	open      map[string]*FakeSidecar // by address
	installed []*FakeSidecar          // of the tests that are running, oldest first
}{open: map[string]*FakeSidecar{}}

// FakeSidecar answers calls in memory, for a unit test. It is the only pod of its group, and
// holds every lease. Its schedules never fire, and its handles' Fenced needs no fence.
// Unlike the real one, that also accepts SQLite and a connection with an open transaction.
type FakeSidecar struct {
	address string
	test    string       // the name of the test that installed it
	shared  *FakeSidecar // answers this test's calls whose context names no fake; may be itself
	grants  *fakeGrants
	waiting []*fakeRequest // in the order of their arrival
	closed  chan struct{}
}

// TB is the part of testing.TB that InstallFakeSidecar needs.
type TB interface {
	Helper()
	Name() string
	Cleanup(func())
}

// InstallFakeSidecar lets an empty fake answer all calls of this process until the test ends.
//
// A subtest's fake hides that of its parent. Other tests that overlap share the fake of the
// first one. To give a parallel test its own keys and runs, derive the context of its calls
// from FakeSidecar.Context.
func InstallFakeSidecar(t TB) *FakeSidecar {
	t.Helper()
	fake, remove := installFake(t.Name())
	t.Cleanup(remove)
	return fake
}

func installFake(test string) (fake *FakeSidecar, remove func()) {
	fakes.Lock()
	defer fakes.Unlock()
	fakes.count++
	fake = &FakeSidecar{
		address: fmt.Sprint(fakePrefix, fakes.count), test: test, grants: newFakeGrants(), closed: make(chan struct{}),
	}
	fake.shared = fake
	if slices.ContainsFunc(fakes.installed, fake.runsBeside) {
		fake.shared = sharedFake()
	}
	fakes.open[fake.address] = fake
	fakes.installed = append(fakes.installed, fake)
	return fake, fake.remove
}

// runsBeside is false only if the other fake's test waits for this one, as its parent does.
func (f *FakeSidecar) runsBeside(other *FakeSidecar) bool {
	return f.test == "" || !strings.HasPrefix(f.test+"/", other.test+"/")
}

// sharedFake is nil if no fake is installed. It needs the lock of fakes.
func sharedFake() *FakeSidecar {
	if len(fakes.installed) == 0 {
		return nil
	}
	return fakes.installed[len(fakes.installed)-1].shared
}

// remove leaves a shared fake open until the last test ends, because any test may have its handles.
func (f *FakeSidecar) remove() {
	fakes.Lock()
	defer fakes.Unlock()
	fakes.installed = slices.DeleteFunc(fakes.installed, func(each *FakeSidecar) bool { return each == f })
	if f.shared != f {
		f.close()
	}
	if len(fakes.installed) == 0 {
		for _, fake := range fakes.open {
			fake.close()
		}
	}
}

func (f *FakeSidecar) close() {
	delete(fakes.open, f.address)
	close(f.closed)
	f.settle()
}

type fakeKey struct{}

// Context sends calls to this fake, whichever others are installed.
func (f *FakeSidecar) Context() context.Context { return f.within(context.Background()) }

func (f *FakeSidecar) within(ctx context.Context) context.Context {
	return context.WithValue(ctx, fakeKey{}, f.address)
}

// Lose ends the open handles of this key or lease, or with "" all, as in a takeover. If this
// fake has none, it ends those of the fake that overlapping tests share.
func (f *FakeSidecar) Lose(name string) {
	fakes.Lock()
	defer fakes.Unlock()
	if f.grants.lose(name) {
		return
	}
	for _, fake := range fakes.open {
		if fake.shared == fake {
			fake.grants.lose(name)
		}
	}
}

// fakeAddress is "" unless a fake answers calls with this context.
func fakeAddress(ctx context.Context) string {
	if address, named := ctx.Value(fakeKey{}).(string); named {
		return address
	}
	fakes.Lock()
	defer fakes.Unlock()
	if fake := sharedFake(); fake != nil {
		return fake.address
	}
	return ""
}

func isFake(address string) bool { return strings.HasPrefix(address, fakePrefix) }

// dialFake returns a connection in memory, so all else works as with a real sidecar.
func dialFake(address string) net.Conn {
	fakes.Lock()
	defer fakes.Unlock()
	fake := fakes.open[address]
	if fake == nil {
		fake = &FakeSidecar{grants: newFakeGrants(), closed: make(chan struct{})}
		close(fake.closed)
	}
	client, server := net.Pipe()
	request := &fakeRequest{response: make(chan []byte, 1), gone: make(chan struct{})}
	go fake.serve(request, server)
	return fakeConnection{client, sync.OnceFunc(func() { fake.disconnect(request) })}
}

// fakeConnection has unlocked its grant when Close returns.
type fakeConnection struct {
	net.Conn
	disconnect func()
}

func (c fakeConnection) Close() error {
	c.disconnect()
	return c.Conn.Close()
}

type fakeRequest struct {
	path       string
	fields     url.Values
	waitsUntil time.Time
	grant      string // once it is granted
	response   chan []byte
	gone       chan struct{}
}

func isClosed(channel chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

func (f *FakeSidecar) serve(request *fakeRequest, connection net.Conn) {
	defer connection.Close()
	head, err := http.ReadRequest(bufio.NewReader(connection))
	if err != nil {
		return
	}
	f.enqueue(request, head.URL)
	response := f.await(request)
	if _, err := connection.Write(response); err != nil || response == nil {
		f.withdraw(request)
	} else if request.grant != "" {
		select {
		case <-request.gone:
		case <-f.closed:
		}
	}
}

func (f *FakeSidecar) enqueue(request *fakeRequest, target *url.URL) {
	fakes.Lock()
	defer fakes.Unlock()
	if isClosed(request.gone) {
		return
	}
	request.path, request.fields, request.waitsUntil = target.Path, target.Query(), time.Now().Add(never)
	if request.fields.Has("wait") {
		request.waitsUntil = time.Now().Add(fakeDuration(request.fields.Get("wait")))
	}
	f.waiting = append(f.waiting, request)
	f.settle()
	f.settle() // it may be the unlock that the others wait for
}

// await is nil if the caller hangs up first.
func (f *FakeSidecar) await(request *fakeRequest) []byte {
	ticker := time.NewTicker(checkHoldEvery)
	defer ticker.Stop()
	for {
		select {
		case response := <-request.response:
			return response
		case <-request.gone:
			return nil
		case <-ticker.C: // its wait or a hold may be over
			fakes.Lock()
			if at := slices.Index(f.waiting, request); at >= 0 && f.respond(request) {
				f.waiting = slices.Delete(f.waiting, at, at+1)
			}
			fakes.Unlock()
		}
	}
}

// withdraw ends the hold of a lock that the caller never got.
func (f *FakeSidecar) withdraw(request *fakeRequest) {
	fakes.Lock()
	defer fakes.Unlock()
	f.grants.unlock(request.grant, "1")
	f.settle()
}

func (f *FakeSidecar) disconnect(request *fakeRequest) {
	fakes.Lock()
	defer fakes.Unlock()
	close(request.gone)
	f.waiting = slices.DeleteFunc(f.waiting, func(each *fakeRequest) bool { return each == request })
	f.grants.disconnect(request)
	f.settle()
}

// settle needs the lock of fakes.
func (f *FakeSidecar) settle() {
	var waiting []*fakeRequest
	for _, request := range f.waiting {
		if !f.respond(request) {
			waiting = append(waiting, request)
		}
	}
	f.waiting = waiting
}

// respond is false if the request goes on waiting. It needs the lock of fakes.
func (f *FakeSidecar) respond(request *fakeRequest) bool {
	now := time.Now() // the clock of the caller's timers, which testing/synctest replaces
	answer := fakeAnswer{http.StatusNotFound, object{"reason": "lease", "error": "the fake sidecar is closed"}}
	if !isClosed(f.closed) {
		answer = f.grants.answer(request, request.path, request.fields, now)
	}
	if answer.body["reason"] == "busy" && now.Before(request.waitsUntil) {
		return false
	}
	if request.fields.Has("bind") {
		request.grant, _ = answer.body["grant"].(string)
	}
	body, _ := json.Marshal(answer.body) // it has only strings, numbers and booleans
	request.response <- fmt.Appendf(nil, "HTTP/1.1 %d \r\nContent-Length: %d\r\n\r\n%s", answer.status, len(body), body)
	return true
}
