package tenure

import (
	"context"
	"log"
	"sync"
)

// jobLoops counts the running calls of Schedule by socket and key.
var jobLoops = struct {
	sync.Mutex
	count map[[2]string]int
}{count: map[[2]string]int{}}

// registerJob warns of a second loop for the key, which the sidecar would take for a replica.
func registerJob(path, key string) (unregister func()) {
	entry := [2]string{path, key}
	jobLoops.Lock()
	defer jobLoops.Unlock()
	if jobLoops.count[entry]++; jobLoops.count[entry] > 1 {
		log.Printf("tenure: this process already schedules job %q, and each firing calls only one "+
			"of the functions: give each job its own key", key)
	}
	return func() {
		jobLoops.Lock()
		defer jobLoops.Unlock()
		if jobLoops.count[entry]--; jobLoops.count[entry] == 0 {
			delete(jobLoops.count, entry)
		}
	}
}

// warnIfHung logs an attempt that goes on long after the end of run.
func warnIfHung(run context.Context, name string, lapse bool) (returned func()) {
	advice := "it keeps the key; to free the key of a hung job, set MaxRuntime and LapseAttempts"
	if lapse {
		advice = "this process cannot run the job until it returns"
	}
	working, returned := context.WithCancel(context.Background())
	context.AfterFunc(run, func() {
		if pause(working, firstReminder); working.Err() == nil {
			log.Printf("tenure: %s has not returned %v after it was told to stop: %s", name, firstReminder, advice)
		}
	})
	return returned
}
