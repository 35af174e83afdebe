module tenure.dev/tests/writer

go 1.27

require tenure.dev/tenure v0.0.0

replace tenure.dev/tenure => ../../../../clients/go
