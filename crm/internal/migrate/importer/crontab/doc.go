// Package crontab translates crontabs into Holdfast jobs, following crontab(5) of Debian's cron and of
// cronie.
package crontab
