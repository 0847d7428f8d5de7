// Package sitehealth describes tickets and sites for the status, and checks their health.
package sitehealth
