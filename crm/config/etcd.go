package config

import (
	"cmp"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// asTLSFile is the path of a certificate or key that the cluster did not issue.
var asTLSFile = asText.readBy((*block).tlsFile)

func etcdArguments(e *settings.EtcdPorts) table {
	return table{
		arg("port", &e.Port, asPort),
		arg("tls-port", &e.TLSPort, asPort),
		arg("allow", &e.Allow, asList.readBy((*block).etcdNetworks)),
		arg("addresses", &e.Addresses, asList.readBy((*block).etcdAddresses)),
		arg("advertise", &e.Advertise, asList.readBy((*block).etcdAdvertise)),
		arg("cert-file", &e.CertFile, asTLSFile),
		arg("key-file", &e.KeyFile, asTLSFile),
		arg("client-ca-file", &e.ClientCAFile, asTLSFile),
	}
}

// etcd reads the ports for etcd clients on other machines. c has the other addresses of the coordination block.
func (d *decoder) etcd(b *block, c *settings.Coordination) *settings.EtcdPorts {
	has := func(name string) bool { return b.attr(name) != nil }
	e := &settings.EtcdPorts{}
	etcdArguments(e).read(b)
	d.checkKeyPair(b)
	switch {
	case !has("port") && !has("tls-port"):
		d.errorf(b.head(), syntax.WrongValue, "No port", "specify where etcd clients connect: tls-port, or port and allow")
	case has("port") && !has("allow"):
		d.errorf(b.rangeOf("port"), syntax.WrongValue, "No allowed networks", "port is not encrypted and requires a list of client networks, such as allow = [\"10.0.0.0/24\"]")
	case e.Port != 0 && e.Port == e.TLSPort:
		d.errorf(b.rangeOf("tls-port"), syntax.WrongValue, "Wrong port", "port and tls-port must differ")
	}
	d.checkEtcdPort(b, "port", e.Port, c)
	d.checkEtcdPort(b, "tls-port", e.TLSPort, c)
	b.done()
	return e
}

func (b *block) tlsFile(name string) string {
	text := b.text(name)
	if b.attr(name) != nil && !path.IsAbs(text) {
		b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong path", "%s must be the absolute path of a PEM file on each node", name)
	} else {
		b.d.needsTLSPort(b, name)
	}
	return text
}

func (d *decoder) checkKeyPair(b *block) {
	if (b.attr("cert-file") == nil) != (b.attr("key-file") == nil) {
		d.errorf(b.head(), syntax.WrongValue, "Incomplete certificate", "cert-file and key-file must be set together")
	}
}

func (d *decoder) needsTLSPort(b *block, name string) {
	if b.attr(name) != nil && b.attr("tls-port") == nil {
		d.errorf(b.rangeOf(name), syntax.WrongValue, "No TLS port", "%s applies only to tls-port, which is not set", name)
	}
}

// checkEtcdPort refuses a port that another protocol of the store uses.
func (d *decoder) checkEtcdPort(b *block, name string, port int, c *settings.Coordination) {
	z := cmp.Or(c.ZooKeeper, &settings.ZooKeeper{})
	uses := func(address string) bool { return strings.HasSuffix(address, ":"+strconv.Itoa(port)) }
	if port != 0 && (port == z.Port || port == z.TLSPort || uses(z.Local) || slices.ContainsFunc(c.DNS, uses)) {
		d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong port", "port %d is already used by 'dns' or the zookeeper block; choose another port", port)
	}
}

func (b *block) etcdNetworks(name string) (out []string) {
	texts := b.texts(name)
	if len(texts) == 0 && b.attr(name) != nil {
		b.d.errorf(b.rangeOf(name), syntax.WrongValue, "No allowed networks", "allow must list at least one network")
	}
	for _, text := range texts {
		network, _ := netip.ParsePrefix(text) // invalid on error
		if host, err := netip.ParseAddr(text); err == nil {
			network = netip.PrefixFrom(host, host.BitLen())
		}
		if !network.IsValid() || network.Addr().Is4In6() {
			b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong network", "%q is not a network or an IP address; write for example \"10.0.0.0/24\"", text)
			continue
		}
		out = append(out, network.Masked().String())
	}
	return out
}

func (b *block) etcdAddresses(name string) (out []string) {
	for _, text := range b.texts(name) {
		host, err := netip.ParseAddr(text)
		if err != nil || host.IsMulticast() || host.Zone() != "" {
			b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong address", "%q is not an IP address without a port; write for example \"10.0.0.100\" or \"0.0.0.0\"", text)
			continue
		}
		out = append(out, host.Unmap().String())
	}
	return out
}

func (b *block) etcdAdvertise(name string) []string {
	var e settings.EtcdPorts
	for _, text := range b.texts(name) {
		node, host, _ := strings.Cut(text, "=")
		host = strings.ToLower(host)
		valid := remoteHost().MatchString(host)
		if ip, err := netip.ParseAddr(host); err == nil {
			host, valid = ip.Unmap().String(), !ip.IsUnspecified() && ip.Zone() == ""
		}
		switch {
		case node == "" || !valid:
			b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong host", "%q is not NODE=HOST without a port; write for example \"n1=etcd1.example.com\"", text)
		case e.Advertised(node) != "":
			b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong host", "advertise lists node %q twice", node)
		default:
			e.Advertise = append(e.Advertise, node+"="+host)
		}
	}
	return e.Advertise
}
