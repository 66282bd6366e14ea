package main

import (
	"errors"
	"fmt"
	"net/url"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
)

// The storage quota of a member. Old revisions quickly fill etcd's default of 2 GiB.
const quotaBytes = 8 << 30

const readyWithin = time.Minute

type memberPlan struct {
	Name      string `json:"name"`
	Directory string `json:"directory"`
	ClientURL string `json:"clientUrl"`
	PeerURL   string `json:"peerUrl"`
	// All members, in etcd's syntax: m0=http://127.0.0.1:2380,m1=...
	Cluster string `json:"cluster"`
	// The directory of its certificate. With it, clients and peers must present one too.
	TLS string `json:"tls"`
}

// runMember serves until the process is terminated. All other settings keep etcd's defaults; in
// particular, every write is fsynced.
func runMember(plan memberPlan) error {
	client, err := url.Parse(plan.ClientURL)
	if err != nil {
		return err
	}
	peer, err := url.Parse(plan.PeerURL)
	if err != nil {
		return err
	}
	config := embed.NewConfig()
	config.Name = plan.Name
	config.Dir = plan.Directory
	config.ListenClientUrls = []url.URL{*client}
	config.AdvertiseClientUrls = config.ListenClientUrls
	config.ListenPeerUrls = []url.URL{*peer}
	config.AdvertisePeerUrls = config.ListenPeerUrls
	config.InitialCluster = plan.Cluster
	config.QuotaBackendBytes = quotaBytes
	if plan.TLS != "" {
		config.ClientTLSInfo, config.PeerTLSInfo = tlsFiles(plan.TLS), tlsFiles(plan.TLS)
	}
	config.LogLevel = "error"
	member, err := embed.StartEtcd(config)
	if err != nil {
		return fmt.Errorf("cannot start the member %s: %w", plan.Name, err)
	}
	select {
	case <-member.Server.ReadyNotify():
		fmt.Println("ready")
	case <-time.After(readyWithin):
		return fmt.Errorf("the member %s was not ready within %s", plan.Name, readyWithin)
	}
	return errors.Join(errors.New("the member has stopped"), <-member.Err())
}
