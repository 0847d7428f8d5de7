package precheck

// formerTitles maps the titles that releases 0.1 and 0.2 send instead of codes to the current ones.
var formerTitles = map[string]string{"Can not run": "Cannot run", "Runs, but": runsBut}
