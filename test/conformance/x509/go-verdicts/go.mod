module go-verdicts

go 1.26.8
