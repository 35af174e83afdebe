package tenure

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync/atomic"
	"time"
)

const (
	longestPeriod      = 366 * day
	shortestJobTimeout = time.Minute
	// The replicas' calls for one firing may differ by half the period, within these limits.
	leastSpread, mostSpread = 5 * time.Second, time.Minute
)

// It equals time.UTC, and can be told from InZone(time.UTC).
var defaultZone = time.FixedZone("UTC", 0)

// Job is work that runs once in each period, however many replicas call it. OncePer
// makes one. It implements the Job interface of robfig/cron.
type Job struct {
	control Control
	period  time.Duration
	key     string
	work    func(Run) error
	warned  *atomic.Value // the id of the last tick that was found used up
	jobOptions
}

// JobOption changes a Job.
type JobOption func(*jobOptions)

type jobOptions struct {
	zone  *time.Location
	stop  context.Context
	lapse bool
}

// InZone counts periods of more than an hour on the clock of this time zone. They require it.
// In an image without zone files, time.LoadLocation needs an import of time/tzdata.
func InZone(zone *time.Location) JobOption {
	return func(options *jobOptions) { options.zone = zone }
}

// StopWith sets the context of Job.Run. Its end cancels the wait, or ends the run's term.
func StopWith(ctx context.Context) JobOption {
	return func(options *jobOptions) { options.stop = ctx }
}

// LapseRuns gives each run of the job the option Lapse.
func LapseRuns() JobOption {
	return func(options *jobOptions) { options.lapse = true }
}

// OncePer declares a job that runs once in each period, in any pod of the group. It is
// Once by key, with the current tick as the run id. The period must not be longer than
// the shortest gap between two firings of the schedule. A Timeout of 0 stands for the
// period, or a minute if that is longer.
//
// OncePer contacts no sidecar. Its error is a *SetupError.
func (c Control) OncePer(
	period time.Duration, key string, work func(Run) error, options ...JobOption,
) (*Job, error) {
	chosen := jobOptions{zone: defaultZone, stop: context.Background()}
	for _, option := range options {
		if option == nil {
			return nil, errNilOption
		}
		option(&chosen)
	}
	switch {
	case period < time.Second || period > longestPeriod || period%time.Second != 0:
		return nil, &SetupError{fmt.Sprintf(
			"the period must be whole seconds from 1s to 366 days, such as time.Hour; found %v", period)}
	case work == nil:
		return nil, errNilWork
	case chosen.zone == nil:
		return nil, &SetupError{"the time zone must not be nil: check the error of time.LoadLocation, " +
			"and import time/tzdata if the image has no zone files"}
	case chosen.stop == nil:
		return nil, &SetupError{"the context must not be nil: leave out StopWith"}
	case c.Lease != "":
		return nil, &SetupError{"a job runs by key and needs no lease: leave out Control.Lease"}
	}
	if err := checkKey(key); err != nil {
		return nil, err
	}
	if chosen.zone == defaultZone && period > time.Hour {
		return nil, &SetupError{"a period above one hour needs the scheduler's time zone in InZone; " +
			"for a job that has run without one, InZone(time.UTC) keeps its ticks, " +
			"and another zone needs a new key"}
	}
	if c.Timeout == 0 {
		c.Timeout = max(period, shortestJobTimeout)
	}
	return &Job{control: c, period: period, key: key, work: work, warned: new(atomic.Value), jobOptions: chosen}, nil
}

// OncePer is Control{}.OncePer(period, key, work, options...).
func OncePer(period time.Duration, key string, work func(Run) error, options ...JobOption) (*Job, error) {
	return Control{}.OncePer(period, key, work, options...)
}

// Do runs the work unless the current tick is recorded as done. Its results are those of Once.
func (j *Job) Do(ctx context.Context) (bool, error) {
	work := func(term *Term) error { return j.work(term) }
	tick := j.tickID(time.Now())
	skipped := func(endedBefore time.Duration) {
		if endedBefore > min(max(j.period/2, leastSpread), mostSpread) && j.warned.Swap(tick) != tick {
			log.Printf("tenure: skipped job %q for %s, whose run ended %v before this call: "+
				"a late, manual or second call in the period used up this tick",
				j.key, tick, endedBefore.Round(time.Second))
		}
	}
	return j.control.once(ctx, tick, work, onceOptions{
		byKey: true, key: j.key, lapse: j.lapse, skipped: skipped,
	})
}

// Run is Do for a scheduler that takes no result. It logs the error, unless that is the
// program's own stop.
func (j *Job) Run() {
	if _, err := j.Do(j.stop); err != nil && !errors.Is(err, context.Cause(j.stop)) {
		log.Printf("tenure: job %q failed: %v", j.key, err)
	}
}
