module tenure.dev/tests/schedulers

go 1.27

require (
	github.com/robfig/cron/v3 v3.0.1
	tenure.dev/tenure v0.0.0
)

replace tenure.dev/tenure => ../../../../clients/go
