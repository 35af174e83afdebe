"""Start it in three pods: each key runs the same id once."""

import tenure


def send(run: tenure.RunHandle) -> None:
    print(f"sent {run.key}, generation {run.generation()}")


for key in ("mail:anna", "mail:bert"):
    print("ran" if tenure.once("welcome", send, key=key) else "skipped")
