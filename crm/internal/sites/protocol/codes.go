package protocol

import "github.com/holdfast-ha/holdfast/crm/internal/finding"

// The codes of refused switchovers and takeovers, and of the health of the sites.
const (
	NotReady        finding.Code = "site-not-ready"
	OtherActive     finding.Code = "site-still-active"
	NotConfirmedOff finding.Code = "site-not-confirmed-off"
	Unreachable     finding.Code = "site-unreachable"
	NotReplicating  finding.Code = "site-not-replicating"
	NoPrimary       finding.Code = "no-primary-site"
	TwoPrimaries    finding.Code = "two-primary-sites"
	NewerData       finding.Code = "site-has-newer-data"
	InDrill         finding.Code = "site-drill"
	Followed        finding.Code = "followed-site"

	BroadCertificate finding.Code = "site-certificate-too-broad"
)

// Codes explains them.
var Codes = []finding.Explanation{
	{Code: NotReady, Meaning: "A site cannot give up or take over the primary role now. Nothing was changed.", Remedy: "Correct the cause in the message; 'crm status' at that site has the details."},
	{Code: OtherActive, Meaning: "The other site holds the ticket, or is running and may hold it. A takeover could create a second primary.", Remedy: "Use 'crm site switchover', or switch off all nodes of the other site."},
	{Code: NotConfirmedOff, Meaning: "The other site does not answer. If only the link has failed, it still accepts writes, and a takeover would lose them.", Remedy: "Make sure that all its nodes are off, then run 'crm site takeover --confirm-off SITE'."},
	{Code: Unreachable, Meaning: "The API of the other site does not answer, or refuses the certificate. Switchovers are impossible, and after a full outage this site would wait for an operator.", Remedy: "Check the link, the site blocks and the certificate's expiry. If the primary site is lost, run 'crm site takeover'."},
	{Code: NotReplicating, Meaning: "The standby site is not streaming from the primary, or is more than a minute behind. A takeover could lose recent commits.", Remedy: "Run 'crm status' at the standby site. The warning is normal during the first copy."},
	{Code: TwoPrimaries, Meaning: "Both sites accept writes, after a false confirmation, a manual promotion or the removal of a site block. The writes of one site will be lost.", Remedy: "At the site that is to be the standby site, restore the site block and the ticket constraint, end any maintenance and correct 'site-unreachable'. If it keeps the ticket, remove its site block, revoke the ticket, and add the block again."},
	{Code: NewerData, Meaning: "One site has WAL that no running server at the other site has, for example because that site was restored from a backup or has lost its primary. Promoting the older data would lose commits.", Remedy: "Start any missing server that has the data, or run 'crm site takeover' at the site with the newer data. To continue with the older data of an unconfirmed site, run 'crm -F site takeover' there."},
	{Code: InDrill, Meaning: "The standby site has promoted its databases for a test. It receives no commits from the primary site, and its own writes will be discarded.", Remedy: "Run 'crm site drill end' at the standby site. If the servers are not rewound after that, see 'crm db status' there."},
	{Code: Followed, Meaning: "The database was replicated from another site, but no longer depends on the site's ticket. It stays read-only, because the other site may have a primary.", Remedy: "Restore the site block and the ticket constraint. Only a switchover, a takeover or a drill makes the database writable."},
	{Code: BroadCertificate, Meaning: "The certificate with which this site queries the other one has the role operate or higher. Anybody with root access here can stop services and read job output there.", Remedy: "At the other site, run 'crm access issue NAME --role site'. Store the file here with 'crm secret set', under the name in the site block. Then revoke the old certificate by its ID."},
	{Code: NoPrimary, Meaning: "Neither site is known to be the primary site. This is normal for a few seconds during a switchover and after a full outage.", Remedy: "Restore the link between the sites, or run 'crm site takeover' at the site with the current data."},
}
