// Prints Go's verdicts for GoComparisonTests, one in each line.
//
//	verdicts chains SEED COUNT    generated chains, as JSON
//	verdicts proxies URL...       the proxy of the environment for each address
package main

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"fmt"
	"math/big"
	dice "math/rand"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"time"
)

type member struct {
	x509.Certificate
	key                                    crypto.Signer
	isAnchor, isSent, isForged, lacksKeyId bool
	usesSHA1, usesPSS                      bool
}

type verdict struct {
	Changes       []string
	Sent, Anchors [][]byte
	Host, Error   string
}

var now = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
var rsaKey = must(rsa.GenerateKey(rand.Reader, 2048))
var hosts = []string{"a.corp.test", "a.corp.test", "A.Corp.Test.", "10.0.0.1", "fd00::1", "b.corp.test", "x.a.corp.test", ""}

var changes = []struct {
	name  string
	apply func(*member)
}{
	{"anchor", func(m *member) { m.isAnchor = true }},
	{"no anchor", func(m *member) { m.isAnchor, m.isSent = false, true }},
	{"not sent", func(m *member) { m.isSent = false }},
	{"forged", func(m *member) { m.isForged = true }},
	{"no key id", func(m *member) { m.lacksKeyId = true }},
	{"expired", func(m *member) { m.NotAfter = now.Add(-time.Second) }},
	{"last second", func(m *member) { m.NotAfter = now }},
	{"future", func(m *member) { m.NotBefore = now.Add(time.Second) }},
	{"authority flipped", func(m *member) { m.IsCA, m.MaxPathLenZero, m.MaxPathLen = !m.IsCA, false, 0 }},
	{"no basic constraints", func(m *member) { m.BasicConstraintsValid = false }},
	{"path length 0", func(m *member) { m.IsCA, m.MaxPathLenZero = true, true }},
	{"path length 1", func(m *member) { m.IsCA, m.MaxPathLen = true, 1 }},
	{"signs certificates", func(m *member) { m.KeyUsage = x509.KeyUsageCertSign }},
	{"signs data", func(m *member) { m.KeyUsage = x509.KeyUsageDigitalSignature }},
	{"for servers", func(m *member) { m.ExtKeyUsage = append(m.ExtKeyUsage, x509.ExtKeyUsageServerAuth) }},
	{"for clients", func(m *member) { m.ExtKeyUsage = append(m.ExtKeyUsage, x509.ExtKeyUsageClientAuth) }},
	{"for anything", func(m *member) { m.ExtKeyUsage = append(m.ExtKeyUsage, x509.ExtKeyUsageAny) }},
	{"unknown extension", func(m *member) { m.ExtraExtensions = unknown(false) }},
	{"unknown critical extension", func(m *member) { m.ExtraExtensions = unknown(true) }},
	{"RSA", func(m *member) { m.key = rsaKey }},
	{"PSS", func(m *member) { m.key, m.usesPSS = rsaKey, true }},
	{"SHA-1", func(m *member) { m.key, m.usesSHA1 = rsaKey, true }},
	{"Ed25519", func(m *member) { _, m.key, _ = ed25519.GenerateKey(rand.Reader) }},
	{"permits corp.test", func(m *member) { m.PermittedDNSDomains, m.PermittedDNSDomainsCritical = []string{"CORP.test"}, true }},
	{"permits orp.test", func(m *member) { m.PermittedDNSDomains = []string{"orp.test"} }},
	{"permits .a.corp.test", func(m *member) { m.PermittedDNSDomains = []string{".a.corp.test"} }},
	{"excludes corp.test", func(m *member) { m.ExcludedDNSDomains = []string{"corp.test"} }},
	// Not other.test: only newer versions of Go see that *.test includes that name.
	{"excludes other.example", func(m *member) { m.ExcludedDNSDomains = []string{"other.example"} }},
	{"permits IPv4", func(m *member) { m.PermittedIPRanges = ranges("10.0.0.0/8") }},
	{"permits both families", func(m *member) { m.PermittedIPRanges = ranges("10.0.0.0/31", "fc00::/7") }},
	{"excludes the address", func(m *member) { m.ExcludedIPRanges = ranges("10.0.0.1/32") }},
	{"permits mail", func(m *member) { m.PermittedEmailAddresses = []string{"corp.test"} }},
	{"permits another mailbox", func(m *member) { m.PermittedEmailAddresses = []string{"you@corp.test"} }},
	{"permits URLs", func(m *member) { m.PermittedURIDomains = []string{"corp.test"} }},
	{"excludes URLs", func(m *member) { m.ExcludedURIDomains = []string{".test"} }},
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newKey() crypto.Signer { return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)) }

func unknown(isCritical bool) []pkix.Extension {
	return []pkix.Extension{{Id: []int{1, 2, 3, 4}, Critical: isCritical, Value: []byte{5, 0}}}
}

func ranges(texts ...string) (all []*net.IPNet) {
	for _, text := range texts {
		_, one, _ := net.ParseCIDR(text)
		all = append(all, one)
	}
	return all
}

// plan returns a leaf and its authorities. Their subjects are different, equal or empty.
func plan(random *dice.Rand) (chain []*member) {
	length, naming := 1+random.Intn(4), random.Intn(3)
	anchor := []int{length - 1, random.Intn(length)}[random.Intn(2)]
	for at := 0; at < length; at++ {
		chain = append(chain, &member{key: newKey(), isAnchor: at == anchor, isSent: at < length-1, Certificate: x509.Certificate{
			SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: []string{fmt.Sprint("n", at), "a.corp.test", ""}[naming]},
			NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour), BasicConstraintsValid: true, IsCA: at > 0,
		}})
	}
	names := []string{"a.corp.test", "a.corp.test", "*.corp.test", "*.corp.test", "a*.corp.test", "a.*.test", "*.test", ""}
	if name := names[random.Intn(len(names))]; name != "" {
		chain[0].DNSNames, chain[0].IPAddresses = []string{name}, []net.IP{net.ParseIP("10.0.0.1"), net.ParseIP("fd00::1")}
		chain[0].EmailAddresses, chain[0].URIs = []string{"me@corp.test"}, []*url.URL{must(url.Parse("spiffe://corp.test/me"))}
	}
	return chain
}

func sign(child, parent *member) *x509.Certificate {
	template, issuer, key := child.Certificate, parent.Certificate, parent.key
	if child.isForged {
		key = newKey()
	}
	if !child.lacksKeyId {
		issuer.SubjectKeyId = []byte(fmt.Sprintf("%p", parent))
	}
	template.SubjectKeyId = []byte(fmt.Sprintf("%p", child))
	if _, isRSA := key.(*rsa.PrivateKey); isRSA && parent.usesSHA1 {
		template.SignatureAlgorithm = x509.SHA1WithRSA
	} else if isRSA && parent.usesPSS {
		template.SignatureAlgorithm = x509.SHA256WithRSAPSS
	}
	return must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, &template, &issuer, child.key.Public(), key))))
}

func judge(random *dice.Rand) verdict {
	chain := plan(random)
	result := verdict{Host: hosts[random.Intn(len(hosts))], Changes: []string{}, Anchors: [][]byte{}}
	for count := random.Intn(4); count > 0; count-- {
		change, at := changes[random.Intn(len(changes))], random.Intn(len(chain))
		change.apply(chain[at])
		result.Changes = append(result.Changes, fmt.Sprint(at, ": ", change.name))
	}
	options := x509.VerifyOptions{DNSName: result.Host, Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: now}
	if result.Host == "" {
		options.KeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	}
	parents := append(chain[1:], chain[len(chain)-1])
	for at, one := range chain {
		made := sign(one, parents[at])
		if one.isAnchor {
			options.Roots.AddCert(made)
			result.Anchors = append(result.Anchors, made.Raw)
		}
		if one.isSent || at == 0 {
			options.Intermediates.AddCert(made)
			result.Sent = append(result.Sent, made.Raw)
		}
	}
	if _, err := must(x509.ParseCertificate(result.Sent[0])).Verify(options); err != nil {
		result.Error = err.Error()
	}
	return result
}

func main() {
	if os.Args[1] == "proxies" {
		for _, address := range os.Args[2:] {
			fmt.Println(must(http.ProxyFromEnvironment(must(http.NewRequest("GET", address, nil)))))
		}
		return
	}
	random := dice.New(dice.NewSource(int64(must(strconv.Atoi(os.Args[2])))))
	for count := must(strconv.Atoi(os.Args[3])); count > 0; count-- {
		fmt.Println(string(must(json.Marshal(judge(random)))))
	}
}
