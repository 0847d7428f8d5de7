package finding

// Precheck holds the fields that the results of daemon.CheckHere had in release 0.2. [Finding] embeds it by
// pointer because it must remain comparable, as it was in release 0.3. New code uses Level, Object and Node.
type Precheck struct {
	Weight    Weight
	Parameter string
	Nodes     []string
}

// Weight is a [Level] as release 0.2 numbered it: 0 for [Warn], 1 for [NeedsForce] and 2 for [Refuse].
type Weight int

// String returns the heading that release 0.2 printed.
func (w Weight) String() string {
	return [...]string{"May not run", "Can not run", "Wrong parameter"}[w]
}

// String returns the text of the finding.
func (f Finding) String() string { return f.Text }
