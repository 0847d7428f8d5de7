// Package rolling has "crm roll". Its commands only ask and watch: the leader drives a roll.
package rolling
