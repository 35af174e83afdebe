package main

import (
	"fmt"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"time"
)

type testCase struct {
	expression, zone string
	start            int64
}

// generator makes valid and invalid cases, many of them near a clock change.
type generator struct {
	*rand.Rand
	zones []string
}

func newGenerator(seed int64) generator {
	g := generator{Rand: rand.New(rand.NewSource(seed))}
	for _, line := range strings.Split(string(must(os.ReadFile("/usr/share/zoneinfo/tzdata.zi"))), "\n") {
		name := ""
		if words := strings.Fields(line); strings.HasPrefix(line, "Z ") {
			name = words[1]
		} else if strings.HasPrefix(line, "L ") {
			name = words[2]
		}
		if name != "" && location(name) != nil {
			g.zones = append(g.zones, name)
		}
	}
	return g
}

func (g generator) oneIn(n int) bool { return g.Intn(n) == 0 }

func (g generator) pick(texts ...string) string { return texts[g.Intn(len(texts))] }

func (g generator) field(low, high int, names string) string {
	value := func(n int) string {
		if names != "" && g.oneIn(3) {
			name := strings.Fields(names)[n-low]
			return g.pick(name, strings.ToLower(name), strings.ToUpper(name))
		}
		if g.oneIn(100) {
			return g.pick("0"+strconv.Itoa(n), "+"+strconv.Itoa(n), strconv.Itoa(high+1), strconv.Itoa(low-1))
		}
		return strconv.Itoa(n)
	}
	var items []string
	for len(items) == 0 || g.oneIn(4) {
		from := low + g.Intn(high-low+1)
		single := value(from)
		span := single + "-" + value(from+g.Intn(high-from+1))
		item := g.pick(single, single, single, span, span, g.pick("*", "*", "?"))
		if g.oneIn(4) {
			item += "/" + strconv.Itoa(1+g.Intn(high+2))
		}
		items = append(items, item)
	}
	return strings.Join(items, ",")
}

func (g generator) fields() []string {
	fields := []string{g.field(0, 59, ""), g.pick(g.field(0, 23, ""), g.field(0, 3, "")), "*", "*", "*"}
	if g.oneIn(2) {
		fields[2] = g.pick(g.field(1, 31, ""), g.field(28, 31, ""), "*", "?")
		fields[3] = g.pick(g.field(1, 12, "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec"), "*")
		fields[4] = g.pick(g.field(0, 6, "Sun Mon Tue Wed Thu Fri Sat"), "*")
	}
	return fields
}

func (g generator) expression() string {
	fields := g.fields()
	switch g.Intn(50) {
	case 0, 1:
		return g.pick("@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly", "@reboot", "@Daily")
	case 2, 3:
		text := "@every "
		for first := true; first || g.oneIn(3); first = false {
			text += fmt.Sprint(g.Intn(400), g.pick("", "", "", ".5"), g.pick("d", "h", "h", "m", "m", "s", "s", "ms", ""))
		}
		return text
	case 4:
		fields = append(fields, "*", "2027")[:g.Intn(8)]
	case 5:
		fields = append([]string{g.pick("TZ=", "CRON_TZ=") + g.pick(g.zones...)}, fields...)
	case 6:
		fields[2], fields[3] = g.pick("29", "30", "31"), g.pick("2", "2", "4,6")
	case 7:
		fields[0] += strings.Repeat(",1", 85+g.Intn(15))
	}
	return strings.Join(fields, g.pick(" ", " ", " ", "  ", "\t"))
}

// mistype inserts, removes or replaces a character.
func (g generator) mistype(text string) string {
	at := g.Intn(len(text) + 1)
	typed := g.pick("", "", "*", "?", "/", "-", ",", " ", "0", "7", "+", ".", "L", "W", "#", "@", "\u00a0", "99999999999999999999")
	return text[:at] + typed + text[min(at+g.Intn(2), len(text)):]
}

func (g generator) testCase() testCase {
	c := testCase{expression: g.expression(), zone: g.pick(g.zones...)}
	if g.oneIn(8) {
		c.expression = g.mistype(c.expression)
	}
	// From 2012, because robfig/cron does not return from the day that Samoa skipped in 2011.
	years := []int64{30, 30, 100, 7900}[g.Intn(4)]
	start := time.Date(2012, 1, 9, 0, 0, 0, 0, time.UTC).Unix() + g.Int63n(years*365*86400)
	if change := periodEnd(start, location(c.zone)); change < start+366*86400 && !g.oneIn(3) {
		start = change + 3600 - g.Int63n([]int64{3, 30}[g.Intn(2)]*3600)
	}
	if g.oneIn(3) {
		start -= start%1800 + g.Int63n(2)
	}
	c.start = start
	if g.oneIn(25) {
		c.zone = g.pick(g.mistype(c.zone), strings.ToLower(c.zone), "", "Local", "Europe",
			"/usr/share/zoneinfo/"+c.zone, "../zoneinfo/"+c.zone, "./"+c.zone)
	}
	return c
}
