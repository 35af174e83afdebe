package tenure

import (
	"context"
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
)

const remedy = "in a pod, add the annotation tenure.dev/control; " +
	"elsewhere start `tenure run` or set TENURE_CONTROL_SOCKET"

// Control uses a sidecar's control socket. The zero Control will do where the
// sidecar has only one lease, and for locks and shards.
type Control struct {
	Lease   string        // needed only where the sidecar has several
	Socket  string        // a path; else TENURE_CONTROL_SOCKET, else as for `tenure exec`
	Timeout time.Duration // how long Once and Lock wait; 0: until the context ends; negative: one try
}

// demand describes a request for a grant on the control socket.
type demand struct {
	kind       *kind
	target     string
	feature    string   // what an earlier sidecar lacks
	failure    notHeld  // the start of the error
	final      []string // the reasons that end the wait
	restarting bool     // the sidecar has answered before, so it is awaited without end
}

// acquire returns a grant, or the last refusal and an error. That is ErrNotHeld
// unless the setup is wrong.
func (c Control) acquire(ctx context.Context, wanted demand) (*grant, Claim, error) {
	path := c.socket()
	if path == "none" {
		return nil, Claim{}, errors.New(noSocket(path))
	}
	if !strings.Contains(path, "/") {
		path = "./" + path
	}
	deadline := never
	if c.Timeout != 0 {
		deadline = sinceBoot() + min(c.Timeout, never)
	}
	var hopeless error
	tried := sinceBoot()
	reached := tried
	retry := func(refusal Claim) bool {
		if refusal.status == 0 && wanted.restarting {
			return true
		}
		if refusal.status != 0 || sinceBoot()-tried > connected {
			reached = sinceBoot()
		}
		tried = sinceBoot()
		hopeless = setupError(path, wanted.feature, refusal)
		return hopeless == nil && !slices.Contains(wanted.final, refusal.reason) && tried-reached < noSidecar
	}
	granted, claim := acquire(ctx, path, wanted.kind, wanted.target, deadline, retry)
	switch {
	case granted != nil || hopeless != nil:
		return granted, claim, hopeless
	case ctx.Err() != nil:
		return nil, claim, fmt.Errorf("%w: %w", wanted.failure, context.Cause(ctx))
	case claim.status == 0 && strings.Contains(string(claim.why), path):
		claim.why += "; " + remedy
	case claim.status == 0:
		claim.why += notHeld("; " + noSocket(path))
	}
	return nil, claim, wanted.failure + ": " + claim.why
}

// setupError is nil if waiting may help.
func setupError(path, feature string, refusal Claim) error {
	switch {
	case refusal.reason == "forbidden":
		return errors.New(string(refusal.why))
	case refusal.status == http.StatusConflict, refusal.status == http.StatusServiceUnavailable:
		return nil
	case refusal.status == http.StatusNotFound && refusal.reason == "":
		return fmt.Errorf("the sidecar at %s is too old for %s: upgrade it", path, feature)
	case refusal.status != 0:
		return errors.New(string(refusal.why))
	case refusal.reason == "denied":
		return errors.New("permission denied (set the pod's fsGroup); " + noSocket(path))
	}
	if _, err := os.Stat(filepath.Dir(path)); errors.Is(err, fs.ErrNotExist) {
		return errors.New(noSocket(path))
	}
	return nil
}

func noSocket(path string) string {
	return "no control socket at " + path + ": " + remedy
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
	return "/run/tenure-control" + file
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
