package api

// RollbackComment begins the comment of a version that a rollback made. The number behind it is
// how the next rollback knows how far back the configuration is already.
const RollbackComment = "rollback to version "
