"""Test doubles of the schedulers that the READMEs' hourly jobs import.

Each fires its job twice at once and then ends the program, whose text stays unchanged.
tests/outcomes/test_schedulers.py runs the real schedulers."""

import pathlib

NODE_CRON = "exports.schedule = (_, job) => { job().then(() => job()); };"
ROBFIG_CRON = """package cron
import ("context"; "syscall")
type Job interface{ Run() }
type Cron struct{ job Job }
func New() *Cron { return &Cron{} }
func (c *Cron) AddJob(_ string, job Job) (int, error) { c.job = job; return 1, nil }
func (c *Cron) Start() { c.job.Run(); c.job.Run(); syscall.Kill(syscall.Getpid(), syscall.SIGTERM) }
func (c *Cron) Stop() context.Context {
    stopped, stop := context.WithCancel(context.Background())
    stop()
    return stopped
}
"""
GO_MODULE = "github.com/robfig/cron/v3"
# By the name that a program imports.
FILES = {
    "node-cron": {"node_modules/node-cron/index.js": NODE_CRON},
    GO_MODULE: {"cron/go.mod": f"module {GO_MODULE}\n", "cron/cron.go": ROBFIG_CRON},
}


def add_scheduler(name: str, folder: pathlib.Path) -> None:
    for file, text in FILES[name].items():
        (folder / file).parent.mkdir(parents=True, exist_ok=True)
        (folder / file).write_text(text, encoding="utf-8")
