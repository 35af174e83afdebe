"""Processes, servers and oracles that several test suites share."""
