"""How much the ring does: a sample, or all that `make verify` asks for."""

import os

import pytest

TRIALS = int(os.environ.get("TENURE_TRIALS", "3"))  # how often the holder is frozen
LONG = TRIALS >= 20
ROUNDS = int(os.environ.get("TENURE_ROUNDS", "50" if LONG else "6"))  # of random faults
FIRINGS = 200 if LONG else 0  # of each scheduled job, at least
only_in_soak = pytest.mark.skipif(not LONG, reason="only with TENURE_TRIALS=20 or more")
