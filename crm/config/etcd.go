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

// etcd reads the ports for etcd clients on other machines. c has the other addresses of the coordination block.
func (d *decoder) etcd(b *block, c *settings.Coordination) *settings.EtcdPorts {
	has := func(name string) bool { return b.attr(name) != nil }
	files := d.tlsFiles(b)
	e := &settings.EtcdPorts{
		Port: b.integer("port", 0, 1, 65535), TLSPort: b.integer("tls-port", 0, 1, 65535),
		Allow: d.etcdNetworks(b), Addresses: d.etcdAddresses(b), Advertise: d.etcdAdvertise(b),
		CertFile: files.CertFile, KeyFile: files.KeyFile, ClientCAFile: files.ClientCAFile,
	}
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

// tlsFiles reads the paths of the organization's own certificates.
func (d *decoder) tlsFiles(b *block) settings.TLSFiles {
	file := func(name string) string {
		text := b.text(name)
		if b.attr(name) != nil && !path.IsAbs(text) {
			d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong path", "%s must be the absolute path of a PEM file on each node", name)
		} else {
			d.needsTLSPort(b, name)
		}
		return text
	}
	files := settings.TLSFiles{CertFile: file("cert-file"), KeyFile: file("key-file"), ClientCAFile: file("client-ca-file")}
	if (b.attr("cert-file") == nil) != (b.attr("key-file") == nil) {
		d.errorf(b.head(), syntax.WrongValue, "Incomplete certificate", "cert-file and key-file must be set together")
	}
	return files
}

func (d *decoder) needsTLSPort(b *block, name string) {
	if b.attr(name) != nil && b.attr("tls-port") == nil {
		d.errorf(b.rangeOf(name), syntax.WrongValue, "No TLS port", "%s applies only to tls-port, which is not set", name)
	}
}

func tlsFileTexts(f settings.TLSFiles, quote func(string) string, put func(name, value string)) {
	for _, arg := range [][2]string{{"cert-file", f.CertFile}, {"key-file", f.KeyFile}, {"client-ca-file", f.ClientCAFile}} {
		if arg[1] != "" {
			put(arg[0], quote(arg[1]))
		}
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

func (d *decoder) etcdNetworks(b *block) (out []string) {
	texts := b.texts("allow")
	if len(texts) == 0 && b.attr("allow") != nil {
		d.errorf(b.rangeOf("allow"), syntax.WrongValue, "No allowed networks", "allow must list at least one network")
	}
	for _, text := range texts {
		network, _ := netip.ParsePrefix(text) // invalid on error
		if host, err := netip.ParseAddr(text); err == nil {
			network = netip.PrefixFrom(host, host.BitLen())
		}
		if !network.IsValid() || network.Addr().Is4In6() {
			d.errorf(b.rangeOf("allow"), syntax.WrongValue, "Wrong network", "%q is not a network or an IP address; write for example \"10.0.0.0/24\"", text)
			continue
		}
		out = append(out, network.Masked().String())
	}
	return out
}

func (d *decoder) etcdAddresses(b *block) (out []string) {
	for _, text := range b.texts("addresses") {
		host, err := netip.ParseAddr(text)
		if err != nil || host.IsMulticast() || host.Zone() != "" {
			d.errorf(b.rangeOf("addresses"), syntax.WrongValue, "Wrong address", "%q is not an IP address without a port; write for example \"10.0.0.100\" or \"0.0.0.0\"", text)
			continue
		}
		out = append(out, host.Unmap().String())
	}
	return out
}

func (d *decoder) etcdAdvertise(b *block) []string {
	var e settings.EtcdPorts
	for _, text := range b.texts("advertise") {
		node, host, _ := strings.Cut(text, "=")
		host = strings.ToLower(host)
		valid := remoteHost().MatchString(host)
		if ip, err := netip.ParseAddr(host); err == nil {
			host, valid = ip.Unmap().String(), !ip.IsUnspecified() && ip.Zone() == ""
		}
		switch {
		case node == "" || !valid:
			d.errorf(b.rangeOf("advertise"), syntax.WrongValue, "Wrong host", "%q is not NODE=HOST without a port; write for example \"n1=etcd1.example.com\"", text)
		case e.Advertised(node) != "":
			d.errorf(b.rangeOf("advertise"), syntax.WrongValue, "Wrong host", "advertise lists node %q twice", node)
		default:
			e.Advertise = append(e.Advertise, node+"="+host)
		}
	}
	return e.Advertise
}

// etcdTexts passes the arguments that are set to put, formatting texts with quote and lists with join.
func etcdTexts(e *settings.EtcdPorts, quote func(string) string, join func([]string) string, put func(name, value string)) {
	putIf := func(isSet bool, name, value string) {
		if isSet {
			put(name, value)
		}
	}
	putIf(e.Port != 0, "port", strconv.Itoa(e.Port))
	putIf(e.TLSPort != 0, "tls-port", strconv.Itoa(e.TLSPort))
	putIf(len(e.Allow) > 0, "allow", join(e.Allow))
	putIf(len(e.Addresses) > 0, "addresses", join(e.Addresses))
	putIf(len(e.Advertise) > 0, "advertise", join(e.Advertise))
	tlsFileTexts(e.Files(), quote, put)
}
