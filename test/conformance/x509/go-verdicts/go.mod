module go-verdicts

// The versions are those of upstream's release: see ../../upstream-go.ts.
go 1.26.12
