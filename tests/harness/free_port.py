"""For servers that cannot be told port 0."""

import collections
import contextlib
import random
import socket

# A server needs a moment to take its port, and may be down on purpose. An abstract socket
# with the port's name keeps other test processes from drawing it meanwhile.
_reservations = collections.deque()
MOST_RESERVED = 200


def free_port(host="127.0.0.1"):
    """Below those that the kernel gives to clients and to port 0, one of which
    might come first."""
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    while True:
        port = random.SystemRandom().randrange(20000, 32000)
        with socket.socket(family) as probe, socket.socket(socket.AF_UNIX) as reservation:
            with contextlib.suppress(OSError):
                reservation.bind(f"\0tenure-test-port-{port}")
                probe.bind((host, port))
                _reservations.append(reservation.dup())
                break
    if len(_reservations) > MOST_RESERVED:
        _reservations.popleft().close()
    return port
