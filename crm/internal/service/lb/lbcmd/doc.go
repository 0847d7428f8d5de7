// Package lbcmd implements 'crm lb'.
package lbcmd
