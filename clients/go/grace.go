package tenure

import (
	"sync"
	"time"
)

const (
	mostGraces  = 3 // without a response, so that constant stalls do not hide a silent sidecar
	unconfirmed = tooLate + ": the sidecar did not confirm the run"
)

// grace gives the sidecar a second to confirm a run or a lock after this process has
// stalled. It is nil for other grants.
type grace struct {
	tooLate notHeld // why the term ends without that

	lock  sync.Mutex
	due   time.Duration // when the follower's wait ends, at the latest
	until time.Duration
	used  int
}

// expect announces a wait of the follower. Waking late from it is a stall.
func (g *grace) expect(wait time.Duration) {
	if g != nil {
		g.lock.Lock()
		defer g.lock.Unlock()
		g.due = sinceBoot() + max(wait, 0)
	}
}

// answered notes a response that has the grant, however old it is.
func (g *grace) answered() {
	if g != nil {
		g.lock.Lock()
		defer g.lock.Unlock()
		g.used = 0
	}
}

// left is how long the term lasts without a newer response than last.
func (g *grace) left(last Claim) time.Duration {
	if g == nil {
		return last.Left()
	}
	g.lock.Lock()
	defer g.lock.Unlock()
	now, end := sinceBoot(), max(last.until, g.until)
	if now > min(g.due, end)+stalled && end < now+answerWithin && g.used < mostGraces {
		end = now + answerWithin
		g.due, g.until = end, end
		g.used++
	}
	return max(end-now, 0)
}
