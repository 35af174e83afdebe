"""The test suites. Code that several of them share is in the package tests.harness."""
