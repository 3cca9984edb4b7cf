module connections

go 1.27
