package tenure

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"time"
)

const (
	fakeValidMs = 3_600_000 // so that a breakpoint costs no grant
	fakeName    = "test"    // of the group, the pod, and a lease that the program does not name
)

var validRunID = regexp.MustCompile(`^[!-~]{1,253}$`)

type object = map[string]any

type fakeAnswer struct {
	status int
	body   object
}

func fakeRefusal(reason, message string) fakeAnswer {
	return fakeAnswer{http.StatusConflict, object{"reason": reason, "error": message, "holder": fakeName}}
}

// exclusive is what only one grant can have, or with a run id, what is done only once.
type exclusive struct{ kind, name, run string }

var allShards = exclusive{kind: "shards"}

type fakeGrant struct {
	owner         any // the connection whose end unlocks it
	claim         object
	name          string    // its key or lease
	excludes, run exclusive // zero where they do not apply
	lost          bool
}

type fakeHold struct {
	grant string
	until time.Time
}

// fakeGrants is what a fake sidecar answers. It stands for the only pod of a group, which
// holds every lease. It is not safe for concurrent use.
type fakeGrants struct {
	count      int
	grants     map[string]*fakeGrant
	leases     map[string]int // their generations
	firstLease string         // a call that names no lease means this one
	holds      map[string]fakeHold
	done       map[exclusive]bool
}

func newFakeGrants() *fakeGrants {
	return &fakeGrants{
		grants: map[string]*fakeGrant{}, leases: map[string]int{},
		holds: map[string]fakeHold{}, done: map[exclusive]bool{},
	}
}

func fakeDuration(text string) time.Duration {
	if text == "forever" {
		return never
	}
	duration, _ := time.ParseDuration(text) // 0 if it is absent
	return duration
}

// answer changes nothing if it refuses the request as busy, so that may be repeated.
func (f *fakeGrants) answer(owner any, path string, fields url.Values, now time.Time) fakeAnswer {
	if fields.Has("run") && !validRunID.MatchString(fields.Get("run")) {
		why := "run: expected a run id of 1 to 253 printable characters without spaces"
		return fakeAnswer{http.StatusBadRequest, object{"error": why}}
	}
	switch path {
	case "/v1/lock", "/v1/once":
		return f.lock(owner, fields, now)
	case "/v1/term":
		return f.term(owner, fields)
	case "/v1/join":
		count, _ := strconv.Atoi(fields.Get("shards"))
		return f.join(owner, count)
	case "/v1/grant", "/v1/shards":
		return f.query(fields.Get("grant"))
	case "/v1/unlock":
		return f.unlock(fields.Get("grant"), fields.Get("code"))
	case "/v1/schedule": // it waits for a firing that never comes
		return fakeRefusal("busy", "")
	case "/v1/locks":
		var locks []object
		for _, grant := range f.grants {
			locks = append(locks, object{"kind": "lock", "key": grant.claim["key"], "holder": fakeName})
		}
		return fakeAnswer{http.StatusOK, object{"locks": locks}}
	}
	_, claim := f.lease(fields.Get("lease"))
	return fakeAnswer{http.StatusOK, claim}
}

func (f *fakeGrants) disconnect(owner any) {
	maps.DeleteFunc(f.grants, func(_ string, grant *fakeGrant) bool { return grant.owner == owner })
}

// lose takes "" for all, and tells whether it found any grant. A lost grant keeps other callers
// out until it is unlocked.
func (f *fakeGrants) lose(name string) (found bool) {
	lease := f.leaseKey(name)
	maps.DeleteFunc(f.leases, func(each string, _ int) bool { return name == "" || each == lease })
	for _, grant := range f.grants {
		wanted := name
		if grant.claim["lease"] != nil {
			wanted = lease
		}
		if name == "" || grant.name == wanted {
			grant.lost, found = true, true
		}
	}
	return found
}

func fakeClaim(generation int, holder string) object {
	return object{
		"generation": strconv.Itoa(generation), "holder": holder, "remainingMs": object{"toRenewBy": fakeValidMs},
	}
}

func (f *fakeGrants) next() int {
	f.count++
	return f.count
}

func (f *fakeGrants) groupClaim() object {
	generation := f.next()
	claim := fakeClaim(generation, fmt.Sprint(fakeName, "-", generation))
	claim["group"] = fakeName
	return claim
}

func (f *fakeGrants) leaseKey(name string) string {
	if name == cmp.Or(f.firstLease, fakeName) {
		return ""
	}
	return name
}

func (f *fakeGrants) lease(name string) (string, object) {
	if f.firstLease == "" {
		f.firstLease = name
	}
	key := f.leaseKey(name)
	if f.leases[key] == 0 {
		f.leases[key] = f.next()
	}
	claim := fakeClaim(f.leases[key], fakeName)
	claim["identity"], claim["certainty"] = fakeName, "held"
	for _, each := range []string{fakeName, f.firstLease, name} {
		if each != "" {
			claim["lease"] = each
		}
	}
	return key, claim
}

// add grants it, unless it is busy or done.
func (f *fakeGrants) add(grant *fakeGrant) fakeAnswer {
	if f.isTaken(grant.excludes) {
		return fakeRefusal("busy", "another caller in this process has it")
	}
	if f.done[grant.run] {
		return fakeRefusal("done", "")
	}
	id := fmt.Sprint("g-", f.next())
	grant.claim["grant"], f.grants[id] = id, grant
	return f.query(id)
}

func (f *fakeGrants) isTaken(wanted exclusive) bool {
	for _, grant := range f.grants {
		if wanted.kind != "" && grant.excludes == wanted {
			return true
		}
	}
	return false
}

func (f *fakeGrants) lock(owner any, fields url.Values, now time.Time) fakeAnswer {
	key := fields.Get("key")
	grant := &fakeGrant{owner: owner, claim: f.groupClaim(), name: key, excludes: exclusive{"key", key, ""}}
	grant.claim["key"] = key
	if fields.Has("run") {
		grant.run = exclusive{"key", key, fields.Get("run")}
	}
	if now.Before(f.holds[key].until) {
		return fakeRefusal("busy", "the key has a hold")
	}
	answer := f.add(grant)
	if id, granted := answer.body["grant"].(string); granted {
		f.holds[key] = fakeHold{id, now.Add(fakeDuration(fields.Get("holdAtLeast")))}
	}
	return answer
}

func (f *fakeGrants) term(owner any, fields url.Values) fakeAnswer {
	lease, claim := f.lease(fields.Get("lease"))
	var run exclusive
	if fields.Has("run") {
		run = exclusive{"lease", lease, fields.Get("run")}
	}
	return f.add(&fakeGrant{owner: owner, claim: claim, name: lease, excludes: run, run: run})
}

func (f *fakeGrants) join(owner any, count int) fakeAnswer {
	if count < 1 || count > 1024 {
		return fakeAnswer{http.StatusBadRequest, object{"error": "shards: expected 1 to 1024"}}
	}
	for number := 0; number < count && !f.isTaken(allShards); number++ {
		claim := f.groupClaim()
		claim["shard"] = number
		f.add(&fakeGrant{owner: owner, claim: claim})
	}
	return f.add(&fakeGrant{owner: owner, claim: f.groupClaim(), excludes: allShards})
}

func (f *fakeGrants) shardsOf(worker *fakeGrant) (shards []object) {
	for _, grant := range f.grants {
		if grant.owner == worker.owner && grant != worker {
			shards = append(shards, grant.claim)
		}
	}
	return shards
}

func (f *fakeGrants) query(id string) fakeAnswer {
	grant := f.grants[id]
	if grant == nil || grant.lost {
		return fakeRefusal("lost", "")
	}
	if grant.excludes == allShards {
		grant.claim["shards"] = f.shardsOf(grant)
	}
	return fakeAnswer{http.StatusOK, grant.claim}
}

func (f *fakeGrants) unlock(id, code string) fakeAnswer {
	if code != "" && code != "0" {
		maps.DeleteFunc(f.holds, func(_ string, hold fakeHold) bool { return hold.grant == id })
	}
	grant := f.grants[id]
	if grant == nil {
		return fakeRefusal("lost", "")
	}
	if grant.excludes == allShards && !grant.lost { // it drains until it disconnects
		for _, shard := range f.shardsOf(grant) {
			shard["draining"] = true
		}
		return fakeAnswer{http.StatusOK, object{}}
	}
	delete(f.grants, id)
	if grant.lost {
		return fakeRefusal("lost", "")
	}
	recorded := grant.run.kind != "" && code == "0"
	if recorded {
		f.done[grant.run] = true
	}
	return fakeAnswer{http.StatusOK, object{"recorded": recorded}}
}
