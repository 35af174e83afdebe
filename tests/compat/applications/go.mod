module tenure.dev/tests/compat

go 1.27

require tenure.dev/tenure v0.1.0

replace tenure.dev/tenure => ../../../clients/go
