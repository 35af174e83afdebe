package main

import (
	"math"
	"time"

	"github.com/robfig/cron/v3"
)

var locations = map[string]*time.Location{}

// location is nil for a name that Go cannot load.
func location(name string) *time.Location {
	if _, known := locations[name]; !known {
		locations[name], _ = time.LoadLocation(name)
	}
	return locations[name]
}

func offsetAt(t int64, zone *time.Location) int64 {
	_, offset := time.Unix(t, 0).In(zone).Zone()
	return int64(offset)
}

// periodEnd is a time after t before which the zone's offset does not change.
func periodEnd(t int64, zone *time.Location) int64 {
	_, end := time.Unix(t, 0).In(zone).ZoneBounds()
	if end.IsZero() {
		return math.MaxInt64
	}
	if end.Unix() <= t { // Go ends a future leap year a day early.
		return end.Unix() + 86400
	}
	return end.Unix()
}

// reference applies the documented rules for clock changes. It asks robfig/cron
// only about a clock that never changes.
type reference struct {
	spec      cron.SpecSchedule
	zone      *time.Location
	fixedTime bool
}

// selectedFrom is the first selected clock time from `clock`, both written as UTC; or -1.
func (r reference) selectedFrom(clock int64) int64 {
	r.spec.Location = time.UTC
	// robfig/cron searches five years, and leap days can be eight apart.
	for _, years := range []int{0, 4} {
		if next := r.spec.Next(time.Unix(clock-1, 0).UTC().AddDate(years, 0, 0)); !next.IsZero() {
			return next.Unix()
		}
	}
	return -1
}

// shows tells whether the zone's clock shows a selected time at t.
func (r reference) shows(t int64) bool {
	clock := t + offsetAt(t, r.zone)
	return r.selectedFrom(clock) == clock
}

// repeats tells whether the clock has shown the time at t before.
func (r reference) repeats(t int64) bool {
	back := offsetAt(t-86400, r.zone) - offsetAt(t, r.zone)
	return back > 0 && offsetAt(t-back, r.zone) == offsetAt(t, r.zone)+back
}

// next is the first firing after t.
func (r reference) next(t int64) int64 {
	for t++; ; {
		offset := offsetAt(t, r.zone)
		if before := offsetAt(t-1, r.zone); r.fixedTime && before < offset && r.selectedFrom(t+before) < t+offset {
			return t
		}
		firing := r.selectedFrom(t+offset) - offset
		if end := periodEnd(t, r.zone); firing >= end {
			t = end
		} else if r.fixedTime && r.repeats(firing) {
			t = firing + 1
		} else {
			return firing
		}
	}
}

// hasIrregularChange tells whether, between two times, the clock changes at midnight, off the
// hour, or by other than an hour. robfig/cron steps by days and hours, and loses its place there.
func (r reference) hasIrregularChange(from, to int64) bool {
	for t := from - 86400; t <= to; t = periodEnd(t, r.zone) {
		before, after := offsetAt(t-1, r.zone), offsetAt(t, r.zone)
		if before != after && (max(after-before, before-after) != 3600 || (t+before)%3600 != 0 ||
			(t+before)%86400 == 0 || (t+after)%86400 == 0) {
			return true
		}
	}
	return false
}
