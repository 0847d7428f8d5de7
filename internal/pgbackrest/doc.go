// Package pgbackrest restores PostgreSQL data directories from a pgBackRest repository.
//
// A repository also holds the backups and timelines that a restore has abandoned. pgBackRest chooses a backup by its
// time alone, and PostgreSQL follows the newest timeline, so this package chooses both itself.
package pgbackrest
