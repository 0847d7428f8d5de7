// Package crontab translates crontabs into jobs, by crontab(5) of Debian's cron and of cronie.
package crontab
