package main

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

// tally counts the verdicts: one for each case, and one for each firing.
type tally map[string]int

var (
	zoneName      = regexp.MustCompile(`^([A-Z][\w+-]*(/[A-Z][\w+-]*)*)?$`)
	wildcardRange = regexp.MustCompile(`[*?]-`)
	interval      = regexp.MustCompile(`^@every ([0-9]+(\.[0-9]+)?[a-z]+)+$`)
	longFraction  = regexp.MustCompile(`(\.[0-9]{9})[0-9]+`)
	monthlyDay    = regexp.MustCompile(`(?i)[\s,](L|(sun|mon|tue|wed|thu|fri|sat)(L|#0*[1-5]))([\s,]|$)`)
	days          = regexp.MustCompile(`[0-9]+(\.[0-9]+)?d`)
)

func parse(expression string) (schedule cron.Schedule, err error) {
	defer func() { // It panics on TZ= without a space.
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
	}()
	return cron.ParseStandard(expression)
}

func inHours(expression string) string {
	if !strings.HasPrefix(expression, "@every ") {
		return expression
	}
	return days.ReplaceAllStringFunc(expression, func(text string) string {
		return strconv.FormatFloat(24*must(strconv.ParseFloat(text[:len(text)-1], 64)), 'f', -1, 64) + "h"
	})
}

// intendedRefusal says why Tenure must refuse a case that robfig/cron accepts, and
// gives a pattern for the message.
func intendedRefusal(c testCase, schedule cron.Schedule) (reason, message string) {
	spec, hasFields := schedule.(*cron.SpecSchedule)
	switch {
	case len(c.expression) > 200:
		return "too long", "at most 200 bytes"
	case strings.Contains(c.expression, "TZ="):
		return "TZ=", "time zone option"
	case strings.Contains(c.expression, "\u00a0"):
		return "non-ASCII space", "five fields|^(minute|hour|day of month|month|day of week): "
	case wildcardRange.MatchString(c.expression):
		return "range from a wildcard", `a step such as \*/5`
	case hasFields && (spec.Minute == 0 || spec.Hour == 0 || reference{spec: *spec}.selectedFrom(0) < 0):
		return "never fires", "never fires"
	case !hasFields && !isWholeSeconds(c.expression):
		return "interval", "whole seconds|expected a duration"
	case c.zone == "Local" || !zoneName.MatchString(c.zone):
		return "not a zone name", "IANA time zone"
	}
	return "", ""
}

func isWholeSeconds(expression string) bool {
	// Go would round a longer fraction up.
	text := longFraction.ReplaceAllString(inHours(expression), "$1")
	every := must(time.ParseDuration(strings.TrimPrefix(text, "@every ")))
	return interval.MatchString(expression) && every%time.Second == 0 && every > 0 && every <= 366*24*time.Hour
}

func (counts tally) judge(c testCase, answer string) error {
	message, refused := strings.CutPrefix(answer, "refused ")
	schedule, err := parse(inHours(c.expression))
	if err != nil || location(c.zone) == nil {
		if !refused && monthlyDay.MatchString(c.expression) { // croniter checks these
			counts["case: only Tenure accepts: L or #"]++
			return nil
		}
		if !refused {
			return errors.New("robfig/cron refuses it")
		}
		counts["case: both refuse"]++
		return nil
	}
	if reason, pattern := intendedRefusal(c, schedule); reason != "" {
		if !refused || !regexp.MustCompile(pattern).MatchString(message) {
			return fmt.Errorf("expected a refusal: %s", reason)
		}
		counts["case: only Tenure refuses: "+reason]++
		return nil
	}
	if refused {
		return errors.New("robfig/cron accepts it")
	}
	if _, err := parse(c.expression); err != nil {
		counts["case: only Tenure accepts: days"]++
	} else {
		counts["case: both accept"]++
	}
	var times []int64
	for _, word := range strings.Fields(answer) {
		times = append(times, must(strconv.ParseInt(word, 10, 64)))
	}
	if every, ok := schedule.(cron.ConstantDelaySchedule); ok {
		return counts.judgeInterval(c.start, int64(every.Delay.Seconds()), times)
	}
	return counts.judgeCalendar(c, *schedule.(*cron.SpecSchedule), times)
}

func (counts tally) judgeInterval(start, every int64, times []int64) error {
	for i, got := range times {
		if want := (start/every + int64(i)) * every; got != want {
			return fmt.Errorf("expected %d", want)
		}
	}
	counts["firing: interval from the epoch"] += len(times) - 1
	return nil
}

// times has the latest firing up to the start, and then the next ones.
func (counts tally) judgeCalendar(c testCase, spec cron.SpecSchedule, times []int64) error {
	spec.Location = location(c.zone)
	r := reference{spec: spec, zone: spec.Location, fixedTime: c.expression != "@hourly"}
	if fields := strings.Fields(c.expression); len(fields) == 5 {
		r.fixedTime = !strings.ContainsAny(fields[0][:1]+fields[1][:1], "*?")
	}
	if latest := times[0]; latest > c.start || r.next(latest-1) != latest || r.next(latest) != times[1] {
		return errors.New("the latest firing is wrong")
	}
	after := c.start
	for _, ours := range times[1:] {
		if want := r.next(after); ours != want {
			return fmt.Errorf("expected %d after %d", want, after)
		}
		theirs := spec.Next(time.Unix(after, 0))
		verdict := r.compare(after, ours, theirs)
		if verdict == "" {
			return fmt.Errorf("robfig/cron has %d after %d", theirs.Unix(), after)
		}
		counts["firing: "+verdict]++
		after = ours
	}
	return nil
}

// compare names the reason for a difference between two next firings; "" if it has none.
func (r reference) compare(after, ours int64, next time.Time) string {
	theirs := next.Unix()
	switch {
	case theirs == ours:
		return "equal"
	case next.IsZero() && ours > after+5*365*86400:
		return "beyond robfig's five years"
	case next.IsZero():
		return ""
	case r.fixedTime && ours < theirs && !r.shows(ours) && offsetAt(ours-1, r.zone) < offsetAt(ours, r.zone):
		return "skipped time fires at the change"
	case r.fixedTime && theirs < ours && r.shows(theirs) && r.repeats(theirs):
		return "repeated time fires once"
	case !r.hasIrregularChange(after, max(ours, theirs)):
		return ""
	case theirs <= after || !r.shows(theirs):
		return "robfig fires at a wrong time"
	case ours < theirs && r.shows(ours):
		return "robfig misses a selected time"
	}
	return ""
}
