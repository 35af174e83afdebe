"""clients/: one job that writes with `fenced`, under FakeRun and then under schedule()."""

import node_project
import pytest
from go_programs import go, write_application
from java_programs import JAVA, compiled, libraries
from node_project import Database, postgres_port  # noqa: F401
from tests.harness.guarded_writers import PYTHON, Writer
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough

# Each prints the outcomes of a fake run whose block succeeds, of one whose block fails, and of
# one that was lost. Then it schedules a real write.
PYTHON_JOB = """
import datetime, psycopg2, tenure, tenure.testing
def job(database, block):
    def work(run):
        with run.fenced(database) as connection:
            block(connection)
    return work
runs = [tenure.testing.FakeRun(datetime.datetime.now().astimezone()) for _ in range(3)]
runs[2].lose()
database = psycopg2.connect("")
print(*(run.fire(job(database, b)).status for run, b in zip(runs, (str, len, str))), flush=True)
write = job(database, lambda sql: sql.cursor().execute("SQL"))
tenure.schedule("bill", "@every 1s", write)
"""
NODE_JOB = """
import pg from 'pg';
import { FakeRun, schedule } from 'tenure';
const pool = new pg.Pool();
const job = (text) => (run) => run.fenced(pool, (sql) => sql.query(text));
const runs = [0, 1, 2].map(() => new FakeRun(new Date()));
runs[2].lose();
const outcomes = runs.map((run, i) => run.fire(job(`SELECT 1 / ${i - 1}`)));
console.log((await Promise.all(outcomes)).map((each) => each.status).join(' '));
await schedule('bill', '@every 1s', job('SQL'));
"""
GO_JOB = """package main
import ("context"; "database/sql"; "fmt"; "time"; _ "github.com/lib/pq"; "tenure.dev/tenure")
func job(db *sql.DB, statement string) func(tenure.ScheduledRun) error {
  return func(run tenure.ScheduledRun) error {
    return run.Fenced(run.Context(), db, func(tx *sql.Tx) error {
      _, err := tx.Exec(statement)
      return err
    })
  }
}
func main() {
  db, _ := sql.Open("postgres", "")
  fake := func() *tenure.FakeRun { return tenure.NewFakeRun(time.Now()) }
  lost := fake()
  lost.Lose()
  fmt.Println(fake().Fire(job(db, "SELECT 1")).Status, fake().Fire(job(db, "SELECT 1 / 0")).Status,
    lost.Fire(job(db, "SELECT 1")).Status)
  tenure.Schedule(context.Background(), "bill", "@every 1s", job(db, "SQL"))
}
"""
JAVA_JOB = """
import dev.tenure.*;
import java.time.Instant;
public class Job {
  public static void main(String[] arguments) throws Exception {
    var database = java.sql.DriverManager.getConnection(arguments[0]);
    ScheduledWork idle = run -> run.fenced(database, sql -> {});
    ScheduledWork failing =
        run -> run.fenced(database, sql -> sql.createStatement().execute("SELECT 1 / 0"));
    var lost = new FakeRun(Instant.now());
    lost.lose();
    System.out.println((new FakeRun(Instant.now()).fire(idle).status() + " "
        + new FakeRun(Instant.now()).fire(failing).status()
        + " " + lost.fire(idle).status()).toLowerCase());
    Tenure.schedule("bill", "@every 1s",
        run -> run.fenced(database, sql -> sql.createStatement().execute("SQL")));
  }
}
"""


def build(language, folder, port):
    """The command, to be run in `folder`."""
    jobs = {"python": PYTHON_JOB, "node": NODE_JOB, "go": GO_JOB, "java": JAVA_JOB}
    code = jobs[language].replace("SQL", "UPDATE account SET settled = settled + 1")
    if language == "node":
        node_project.add_driver(node_project.create(folder))
        return ["node", "--input-type=module", "-e", code]
    if language == "go":
        application = write_application(folder, {"job.go": code})
        go("build", "-mod=mod", "-o", folder / "job", ".", folder=application)
        return ["./job"]
    if language == "java":
        (folder / "Job.java").write_text(code, encoding="utf-8")
        class_path = compiled(folder, folder / "Job.java", jars=libraries(folder))
        url = f"jdbc:postgresql://127.0.0.1:{port}/billing?user=postgres"
        return [*JAVA, "-cp", class_path, "Job", url]
    return [*PYTHON, "-c", code]


@pytest.mark.ci
@pytest.mark.parametrize("language", ["python", "node", "go", "java"])
def test_a_job_passes_the_fence_of_its_key(language, member, tmp_path, started, postgres_port):  # noqa: F811
    database = Database(postgres_port)
    command = build(language, tmp_path, postgres_port)
    socket = {"TENURE_CONTROL_SOCKET": member("one").control_socket}
    started.append(replica := Writer(command, tmp_path, socket | database.environment))
    assert replica.hear() == "succeeded failed interrupted"
    eventually(lambda: database.sql("SELECT settled >= 2 FROM account") == "t", pause=0.2)
    assert database.sql("SELECT * FROM tenure.lock").startswith("shop:lock:bill|")
