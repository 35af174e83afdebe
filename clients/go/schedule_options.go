package tenure

import (
	"fmt"
	"strconv"
	"time"
)

// ScheduleOption changes how Schedule runs a job. The sidecar has the defaults, and
// checks the values.
type ScheduleOption func(*demand)

func withParameter(name, value string) ScheduleOption {
	return func(wanted *demand) { wanted.job[name] = value }
}

func withDuration(name string, value time.Duration) ScheduleOption {
	// Else MaxRuntime(600), which is nanoseconds, would become 0.
	if value != 0 && value.Abs() < time.Millisecond {
		return withParameter(name, value.String())
	}
	return withParameter(name, fmt.Sprintf("%dms", value.Milliseconds()))
}

// TimeZone reads the expression in this zone, such as "Europe/Berlin". The program needs
// no zone files.
func TimeZone(name string) ScheduleOption { return withParameter("timeZone", name) }

// StartDeadline misses a firing that cannot begin within this time.
func StartDeadline(limit time.Duration) ScheduleOption { return withDuration("startDeadline", limit) }

// NoStartDeadline begins the newest firing, however late.
func NoStartDeadline() ScheduleOption { return withParameter("startDeadline", "none") }

// Retries is the number of further attempts after failures.
func Retries(count int) ScheduleOption { return withParameter("retries", strconv.Itoa(count)) }

// Resumes is the number of further attempts after crashes, stops and losses.
func Resumes(count int) ScheduleOption { return withParameter("resumes", strconv.Itoa(count)) }

// RetryPause is the time before the first retry or resume. It doubles for each further one.
func RetryPause(pause time.Duration) ScheduleOption { return withDuration("retryPause", pause) }

// MaxRuntime ends the run, and fails the attempt, after this time.
func MaxRuntime(limit time.Duration) ScheduleOption { return withDuration("maxRuntime", limit) }

// OverdueAfter is the time from the first firing after a success until the job is overdue.
func OverdueAfter(limit time.Duration) ScheduleOption { return withDuration("overdueAfter", limit) }

// LapseAttempts gives each attempt the option Lapse.
func LapseAttempts() ScheduleOption {
	return func(wanted *demand) { wanted.lapse = true }
}

func jobDemand(key, expression string, options []ScheduleOption) (demand, error) {
	wanted := demand{
		kind: lockKind, route: "/v1/schedule", key: key, job: map[string]string{"schedule": expression},
	}
	for _, option := range options {
		if option == nil {
			return wanted, errNilOption
		}
		option(&wanted)
	}
	return wanted, checkKey(key)
}
