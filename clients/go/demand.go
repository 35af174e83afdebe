package tenure

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// demand describes a request for a grant.
type demand struct {
	kind            *kind
	route           string
	lease, key, run string // "" where they do not apply
	hold            time.Duration
	shards          int
	lapse           bool // a run may lapse after its work has started

	job map[string]string // the parameters of a schedule; nil for any other grant

	// Only for the control socket:
	failure    notHeld  // the start of the error
	remedy     notHeld  // for a timeout behind another holder
	final      []string // the reasons that end the wait
	restarting bool     // the sidecar has answered before, so it and its permissions are awaited without end
}

func (d demand) target() string {
	target := d.route + "?bind=true"
	add := func(name, value string, given bool) {
		if given {
			target += "&" + name + "=" + escape(value)
		}
	}
	add("lease", d.lease, d.lease != "")
	add("key", d.key, d.key != "")
	add("run", d.run, d.run != "")
	add("holdAtLeast", fmt.Sprintf("%dms", d.hold.Milliseconds()), d.hold != 0)
	add("shards", strconv.Itoa(d.shards), d.kind == workerKind)
	for name, value := range d.job {
		add(name, value, true)
	}
	return target
}

func escape(value string) string { return strings.ReplaceAll(url.QueryEscape(value), "+", "%20") }

func (d demand) isRun() bool { return d.run != "" || d.job != nil }

// headers lets the sidecar replace a silent caller. By default a run lapses only
// until its first query, so that a process which froze while it waited stalls nobody.
func (d demand) headers() string {
	if !d.isRun() || d.lapse {
		return "Tenure-Lapse: yes\r\n"
	}
	return "Tenure-Lapse: unconfirmed\r\n"
}

// subject names the grant in log lines.
func (d demand) subject() string {
	switch {
	case d.kind == workerKind:
		return "this pod's shards"
	case d.job != nil:
		return fmt.Sprintf("the run of job %q", d.key)
	case d.run != "" && d.key != "":
		return fmt.Sprintf("run %q of key %q", d.run, d.key)
	case d.run != "":
		return fmt.Sprintf("run %q", d.run)
	case d.key != "":
		return fmt.Sprintf("lock %q", d.key)
	case d.lease != "":
		return fmt.Sprintf("lease %q", d.lease)
	}
	return "the lease"
}
