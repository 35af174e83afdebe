package tenure

import "time"

const (
	day         = 24 * time.Hour
	longestLead = 30 * time.Second
)

// Periods are counted from this Monday, so that a week begins on Monday.
var firstTick = time.Date(1970, time.January, 5, 0, 0, 0, 0, time.UTC)

// tickID names the period that a call at the time now belongs to. All clients compute the
// same id.
func (j *Job) tickID(now time.Time) string {
	period, zone, layout := j.period, j.zone, "2006-01-02T15:04:05"
	switch {
	case period <= time.Hour: // an hour that the clocks repeat is two ticks
		zone, layout = time.UTC, time.RFC3339
	case period%day == 0:
		layout = time.DateOnly
	}
	// A timer that fires slightly early belongs to the coming tick.
	at := now.Add(min(longestLead, period/8*3)).In(zone)
	_, offset := at.Zone()
	wall, length := at.Unix()+int64(offset), int64(period/time.Second)
	elapsed := ((wall-firstTick.Unix())%length + length) % length
	return time.Unix(wall-elapsed, 0).UTC().Format(layout)
}
