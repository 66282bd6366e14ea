package differential

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"testing"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
)

const root = "root"

// The tokens of one user, from etcd and from the keyspace.
type tokens struct{ want, got string }

// A tenant is a pair with users. The password of each is its name.
type tenant struct {
	*pair
	isEnabled bool
	// The last tokens of each user, which stay in use after they have ended.
	last map[string]tokens
	// True while they are valid.
	isLoggedIn map[string]bool
}

func TestKeyspaceAuthorizesLikeEtcd(t *testing.T) {
	runPairs(t, func(p *pair) {
		n := &tenant{pair: p, last: map[string]tokens{}, isLoggedIn: map[string]bool{}}
		// Passwords make these calls slower.
		for p.number = range *calls / pairs / 5 {
			n.step()
		}
	})
}

func (n *tenant) step() {
	g := n.random
	user := g.user()
	if g.chance(0.3) {
		user = root
	}
	if n.isEnabled && !n.isLoggedIn[user] && g.chance(0.5) || g.chance(0.005) {
		n.logIn(user)
	}
	n.caller = n.last[user]
	// A keyspace without authentication needs its users first.
	if !n.isEnabled && g.chance(0.8) || user == root && g.chance(0.7) || g.chance(0.1) {
		n.manage()
		return
	}
	n.compare(withoutEmptyRanges(g.userCall()))
}

func (n *tenant) logIn(user string) {
	request := &pb.AuthenticateRequest{Name: user, Password: user}
	if n.random.chance(0.1) {
		request.Password = "wrong"
	}
	var issued []string
	send := func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		r, err := pb.NewAuthClient(c).Authenticate(ctx, request)
		issued = append(issued, r.GetToken())
		// The header of a keyspace is empty.
		return &pb.AuthenticateResponse{Header: &pb.ResponseHeader{Revision: n.random.revision}}, err
	}
	n.caller = tokens{}
	if n.compare(call{"Authenticate", request, send}) {
		n.last[user], n.isLoggedIn[user] = tokens{issued[0], issued[1]}, true
	}
}

func (n *tenant) manage() {
	g := n.random
	user, role := g.user(), g.role()
	switch draw := g.IntN(100); {
	case draw < 8:
		options := sometimes(g, 0.3, &authpb.UserAddOptions{NoPassword: user != root && g.chance(0.3)})
		n.compare(authCall(pb.AuthClient.UserAdd, &pb.AuthUserAddRequest{Name: user, Password: user, Options: options}))
	case draw < 9:
		if n.compare(authCall(pb.AuthClient.UserDelete, &pb.AuthUserDeleteRequest{Name: user})) {
			n.isLoggedIn[user] = false
		}
	case draw < 11:
		request := &pb.AuthUserChangePasswordRequest{Name: user, Password: user}
		if user != root && g.chance(0.3) {
			request.Password, request.HashedPassword = "", pick(g, "", "AAAA", "not base64")
		}
		if n.compare(authCall(pb.AuthClient.UserChangePassword, request)) {
			n.isLoggedIn[user] = false
		}
	case draw < 26:
		// Few others get the role that allows everything.
		if user == root || role == root && g.chance(0.8) {
			user, role = root, root
		}
		n.compare(authCall(pb.AuthClient.UserGrantRole, &pb.AuthUserGrantRoleRequest{User: user, Role: role}))
	case draw < 31:
		n.compare(authCall(pb.AuthClient.UserRevokeRole, &pb.AuthUserRevokeRoleRequest{Name: user, Role: role}))
	case draw < 39:
		n.compare(authCall(pb.AuthClient.RoleAdd, &pb.AuthRoleAddRequest{Name: role}))
	case draw < 41:
		n.compare(authCall(pb.AuthClient.RoleDelete, &pb.AuthRoleDeleteRequest{Role: role}))
	case draw < 76:
		key, end := g.key(), pick(g, nil, g.key(), g.key(), g.key(), []byte{0})
		// Otherwise etcd may add a second entry for the range.
		n.compare(authCall(pb.AuthClient.RoleRevokePermission, &pb.AuthRoleRevokePermissionRequest{Role: role, Key: key, RangeEnd: end}))
		perm := &authpb.Permission{PermType: authpb.Permission_Type(g.enum(3)), Key: key, RangeEnd: end}
		n.compare(authCall(pb.AuthClient.RoleGrantPermission, &pb.AuthRoleGrantPermissionRequest{Name: role, Perm: sometimes(g, 0.98, perm)}))
	case draw < 82:
		if n.compare(authCall(pb.AuthClient.AuthEnable, &pb.AuthEnableRequest{})) {
			n.isEnabled = true
		}
	case draw < 83:
		if n.compare(authCall(pb.AuthClient.AuthDisable, &pb.AuthDisableRequest{})) {
			n.isEnabled = false
			clear(n.isLoggedIn)
		}
	default:
		n.compare(pick(g,
			authCall(pb.AuthClient.AuthStatus, &pb.AuthStatusRequest{}),
			authCall(pb.AuthClient.UserList, &pb.AuthUserListRequest{}),
			authCall(pb.AuthClient.RoleList, &pb.AuthRoleListRequest{}),
			authCall(pb.AuthClient.UserGet, &pb.AuthUserGetRequest{Name: user}),
			authCall(pb.AuthClient.RoleGet, &pb.AuthRoleGetRequest{Role: role})))
	}
}

// Nobody has the empty name, so its calls have no token.
func (g *generator) user() string { return sometimes(g, 0.95, pick(g, root, "alice", "bob", "é")) }

func (g *generator) role() string { return sometimes(g, 0.98, pick(g, root, "a", "b", "c")) }

func (g *generator) userCall() call {
	switch draw := g.IntN(100); {
	case draw < 15:
		return rangeCall(g.rangeRequest())
	case draw < 20:
		return rangeStreamCall(g.rangeStreamRequest())
	case draw < 40:
		put := g.putRequest()
		if !put.IgnoreLease {
			put.Lease = sometimes(g, 0.6, g.leaseID())
		}
		return putCall(put)
	case draw < 46:
		return deleteCall(g.deleteRequest())
	case draw < 62:
		txn := g.nestedTxn(2, g.chance(0.5))
		// Only etcd serves a transaction without any key to a caller without a user.
		if len(txn.Compare) == 0 {
			txn.Failure = append(txn.Failure, &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: g.rangeRequest()}})
		}
		return txnCall(txn)
	case draw < 72:
		return watchCall(g.watchRequest())
	case draw < 80:
		return grantCall(g.grantRequest())
	case draw < 96:
		id := g.leaseID()
		return pick(g, revokeCall(id), keepAliveCall(id), timeToLiveCall(id, g.chance(0.8)), leasesCall())
	default:
		action := pick(g, pb.AlarmRequest_GET, pb.AlarmRequest_DEACTIVATE)
		return pick(g, compactCall(g.compactionRequest()), alarmCall(&pb.AlarmRequest{Action: action}))
	}
}

// withoutEmptyRanges turns them into single keys. etcd denies one that spans adjacent permissions.
func withoutEmptyRanges(c call) call {
	protorange.Range(c.request.ProtoReflect(), func(path protopath.Values) error {
		message, isMessage := path.Index(-1).Value.Interface().(interface{ Interface() proto.Message })
		if !isMessage {
			return nil
		}
		keys, isRange := message.Interface().(interface {
			proto.Message
			GetKey() []byte
			GetRangeEnd() []byte
		})
		if isRange && string(keys.GetRangeEnd()) != "\x00" && bytes.Compare(keys.GetRangeEnd(), keys.GetKey()) <= 0 {
			fields := keys.ProtoReflect()
			fields.Clear(fields.Descriptor().Fields().ByName("range_end"))
		}
		return nil
	})
	return c
}

func authCall[Request proto.Message, Response response](
	method func(pb.AuthClient, context.Context, Request, ...grpc.CallOption) (Response, error), request Request,
) call {
	name := string(proto.MessageName(request).Name())
	return call{name, request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		r, err := method(pb.NewAuthClient(c), ctx, request)
		// etcd's order of permissions with the same key is arbitrary.
		if role, isRole := any(r).(*pb.AuthRoleGetResponse); isRole {
			slices.SortFunc(role.GetPerm(), func(a, b *authpb.Permission) int {
				return cmp.Or(bytes.Compare(a.Key, b.Key), bytes.Compare(a.RangeEnd, b.RangeEnd))
			})
		}
		return r, err
	}}
}

func alarmCall(request *pb.AlarmRequest) call {
	return call{"Alarm", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		return pb.NewMaintenanceClient(c).Alarm(ctx, request)
	}}
}

// watchCall returns the response to the creation, on a stream of its own.
func watchCall(request *pb.WatchCreateRequest) call {
	return call{"Watch", request, func(ctx context.Context, c *grpc.ClientConn) (response, error) {
		stream, err := pb.NewWatchClient(c).Watch(ctx)
		if err == nil {
			err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}})
		}
		if err != nil {
			return nil, err
		}
		return stream.Recv()
	}}
}
