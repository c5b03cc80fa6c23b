// How both clients get into a locked node: tests/security/test_clients.py.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"os"
	"strings"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

type login struct{ Protocol, Mechanism, User, Password, Ca, Own, Token string }

func given[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func readLogin() (l login, secured *tls.Config, mechanism sasl.Mechanism) {
	if folder := os.Getenv("MOLDAU_TEST_LOGIN"); folder != "" {
		given(0, json.Unmarshal(given(os.ReadFile(folder+"/json")), &l))
	}
	if strings.HasSuffix(l.Protocol, "SSL") {
		own := given(tls.LoadX509KeyPair(l.Own, l.Own))
		secured = &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{own}}
		secured.RootCAs.AppendCertsFromPEM(given(os.ReadFile(l.Ca)))
	}
	return l, secured, map[string]sasl.Mechanism{
		"SCRAM-SHA-256": scram.Auth{User: l.User, Pass: l.Password}.AsSha256Mechanism(),
		"SCRAM-SHA-512": scram.Auth{User: l.User, Pass: l.Password}.AsSha512Mechanism(),
		"PLAIN":         plain.Auth{User: l.User, Pass: l.Password}.AsMechanism(),
		"OAUTHBEARER":   oauth.Auth{Token: l.Token}.AsMechanism(),
	}[l.Mechanism]
}

func franzLogin(options []kgo.Opt) []kgo.Opt {
	_, secured, mechanism := readLogin()
	if mechanism != nil {
		options = append(options, kgo.SASL(mechanism))
	}
	return append(options, kgo.DialTLSConfig(secured))
}

// Sarama has no SCRAM of its own: it gets franz-go's.
type conversation struct {
	mechanism sasl.Mechanism
	session   sasl.Session
	done      bool
}

func (c *conversation) Begin(_, _, _ string) error { return nil }
func (c *conversation) Done() bool                 { return c.done }
func (c *conversation) Step(challenge string) (_ string, err error) {
	var next []byte
	if c.session == nil {
		c.session, next, err = c.mechanism.Authenticate(context.Background(), "")
	} else {
		c.done, next, err = c.session.Challenge([]byte(challenge))
	}
	return string(next), err
}

type fixedToken string

func (t fixedToken) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: string(t)}, nil
}

func saramaLogin(config *sarama.Config) *sarama.Config {
	l, secured, mechanism := readLogin()
	config.Net.TLS.Enable, config.Net.TLS.Config = secured != nil, secured
	s := &config.Net.SASL
	s.Enable, s.Mechanism, s.User, s.Password = mechanism != nil, sarama.SASLMechanism(l.Mechanism), l.User, l.Password
	s.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &conversation{mechanism: mechanism} }
	s.TokenProvider = fixedToken(l.Token)
	return config
}
