// Compares Tenure's schedules with those of robfig/cron, which Kubernetes uses.
//
//	cron_oracle CRON_FIRINGS SEED CASES
//
// It prints the number of agreements and of each intended difference as JSON.
// Any other difference is an error.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/exec"
	"strconv"
	"strings"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: cron_oracle CRON_FIRINGS SEED CASES")
	}
	source := newGenerator(must(strconv.ParseInt(os.Args[2], 10, 64)))
	cases := make([]testCase, must(strconv.Atoi(os.Args[3])))
	var input strings.Builder
	for i := range cases {
		cases[i] = source.testCase()
		fmt.Fprintf(&input, "%s\n%s\n%d\n", cases[i].expression, cases[i].zone, cases[i].start)
	}
	tenure := exec.Command(os.Args[1])
	tenure.Stdin = strings.NewReader(input.String())
	answers := strings.Split(string(must(tenure.Output())), "\n")

	counts := tally{}
	failures := 0
	for i, c := range cases {
		if err := counts.judge(c, answers[i]); err != nil {
			if failures++; failures <= 20 {
				log.Printf("%q in %q after %d: %v; Tenure: %s", c.expression, c.zone, c.start, err, answers[i])
			}
		}
	}
	fmt.Println(string(must(json.MarshalIndent(counts, "", " "))))
	if failures > 0 {
		log.Fatalf("%d of %d cases failed with seed %s", failures, len(cases), os.Args[2])
	}
}
