"""Holders of locks and shards, for the tests of `tenure fence postgres --group`."""

import dataclasses

from tests.harness.guarded_database import Database, Session, fence_sql

LEVELS = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]
FLAGS = "--group", "shop", "--table", "invoice"


@dataclasses.dataclass
class Holder:
    """One grant, with its own connection. `what` is a key, or a shard and the count."""

    session: Session
    what: str | tuple[int, int]
    generation: int
    name: str

    def sql(self, verb: str) -> str:
        kind, what = ("lock", [self.what]) if isinstance(self.what, str) else ("shard", self.what)
        values = "shop", *what, self.generation, self.name
        with self.session.connection.cursor() as cursor:
            return cursor.mogrify(f"SELECT tenure.{verb}_{kind}%s", [values]).decode()

    def begin(self) -> str:
        return self.session.outcome(self.sql("begin"))

    def insert(self) -> str:
        return f"{self.sql('pass')}; INSERT INTO invoice VALUES ({self.generation})"

    def write(self) -> str:
        """Inserts the generation, in a transaction of its own unless one is open."""
        return self.session.outcome(self.insert())

    def snapshot(self, level: str) -> None:
        self.session(f"BEGIN ISOLATION LEVEL {level}; SELECT FROM invoice")

    def freeze(self) -> None:
        """Stops after a write, before the commit."""
        self.session(f"BEGIN; {self.insert()}")


class Group:
    """The group shop, which guards the table invoice."""

    def __init__(self, db: Database) -> None:
        self.db = db
        db.owner(fence_sql(*FLAGS))

    def holder(
        self, what: str | tuple[int, int], generation: int, name: str = "", **parameters: str
    ) -> Holder:
        return Holder(self.db.connect(**parameters), what, generation, name or f"pod-{generation}")

    def begun(self, what: str | tuple[int, int], generation: int, **parameters: str) -> Holder:
        holder = self.holder(what, generation, **parameters)
        holder.session(holder.sql("begin"))
        return holder

    def prune(self, age: str = "0") -> int:
        return self.db.connect()("SELECT tenure.prune_locks('shop', %s)", age)[0][0]

    def names(self) -> list[str]:
        return sorted(name for (name,) in self.db.admin("SELECT name FROM tenure.lock"))
