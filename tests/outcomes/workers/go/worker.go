// The worker of the Go client; see programs.py.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"tenure.dev/tenure"
)

const noShard = -1

type grant interface {
	Generation() (int64, error)
	Context() context.Context
}

type call struct {
	name, subject, work, key, behaviour string
	timeout, hold, steps                int
}

func (c call) row(moment time.Time, text string) {
	ledger, err := os.OpenFile(os.Getenv("LEDGER"), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		log.Fatal(err)
	}
	defer ledger.Close()
	fmt.Fprintf(ledger, "%.6f %s %s\n", float64(moment.UnixMicro())/1e6, c.name, text)
}

func (c call) do(held grant, complete func(), shard int) error {
	generation, err := held.Generation()
	if err != nil {
		return err
	}
	work, behaviour := fmt.Sprint(c.work, " ", generation), c.behaviour
	if shard != noShard {
		work = fmt.Sprintf("shard-%d %d", shard, generation)
		if behaviour == "finishes" || shard > 0 && behaviour != "broken" {
			behaviour = "succeeds"
		}
	}
	c.row(time.Now(), "start "+work)
	switch behaviour {
	case "fails", "broken":
		c.row(time.Now(), "end "+work+" failed")
		return errors.New("the work failed")
	case "panics":
		c.row(time.Now(), "end "+work+" failed")
		panic("the work panicked")
	case "forks":
		child := exec.Command("sleep", "600")
		if err := child.Start(); err != nil {
			return err
		}
		defer child.Wait()
		defer child.Process.Kill()
	}
	result := "ok"
	for step := 0; ; step++ {
		if _, err := os.Stat(os.Getenv("DOWN")); err == nil {
			c.row(time.Now(), "end "+work+" failed")
			return errors.New("the dependency is down")
		}
		_, absent := os.Stat(os.Getenv("PIN"))
		now := time.Now()
		if behaviour == "hangs" && step > 0 && absent == nil {
			c.row(now, "hang "+work)
		} else if _, err := held.Generation(); err == nil && held.Context().Err() == nil {
			c.row(now, "write "+work)
		} else if behaviour != "finishes" {
			if held.Context().Err() == nil { // only this query failed
				time.Sleep(400 * time.Millisecond)
				continue
			}
			result = "stopped"
			break
		}
		if step >= c.steps && absent != nil && shard == noShard {
			break
		}
		time.Sleep(400 * time.Millisecond)
	}
	if behaviour == "finishes" && complete != nil {
		complete()
		result = "completed"
	}
	c.row(time.Now(), "end "+work+" "+result)
	return nil
}

// make returns false if the run was done before.
func (c call) make(ctx context.Context) (bool, error) {
	timeout := time.Duration(c.timeout) * time.Second
	if timeout == 0 {
		timeout = -1
	}
	control := tenure.Control{Timeout: timeout}
	run := func(term *tenure.Term) error { return c.do(term, term.Complete, noShard) }
	switch c.subject {
	case "shard":
		return true, tenure.Shards(ctx, 4, func(shard *tenure.Shard) error {
			return c.do(shard, nil, shard.Number())
		})
	case "run":
		return control.Once(ctx, c.work, run)
	case "keyed_run":
		return control.OnceWith(ctx, c.work, run, tenure.ByKey(c.key))
	case "lease":
		term, err := tenure.Reader{Lease: "job", Timeout: timeout}.Held(ctx)
		if err != nil {
			return true, err
		}
		defer term.Release()
		return true, c.do(term, nil, noShard)
	}
	lock, err := control.Lock(ctx, c.key, tenure.HoldAtLeast(time.Duration(c.hold)*time.Second))
	if err != nil {
		return true, err
	}
	return true, errors.Join(c.do(lock, nil, noShard), lock.Close())
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	for lines := bufio.NewScanner(os.Stdin); ctx.Err() == nil && lines.Scan(); {
		var c call
		_, err := fmt.Sscan(lines.Text(),
			&c.name, &c.subject, &c.work, &c.key, &c.timeout, &c.hold, &c.steps, &c.behaviour)
		if err != nil {
			log.Fatal(err)
		}
		answer := "ok"
		var busy *tenure.BusyError
		switch ran, err := c.make(ctx); {
		case errors.As(err, &busy):
			answer = "busy"
		case err != nil:
			answer = "error " + strings.ReplaceAll(err.Error(), "\n", " ")
		case !ran:
			answer = "done"
		}
		c.row(time.Now(), "told "+answer)
	}
}
