package hosts

var IDPrefix = idPrefix
