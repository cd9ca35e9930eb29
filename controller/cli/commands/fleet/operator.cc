// Operators' certificates, and signing in at the page.
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/files.h"
#include "common/crypto/crypto.h"
#include "common/rpc/identity_file.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/operators.h"
#include "controller/cli/render/text.h"
#include "drover/control/v1/access.grpc.pb.h"

namespace drover::cli {
namespace {

using Access = v1::AccessService::Stub;

struct OperatorArgs {
  std::string name;
  std::string role;
  std::string life;
  std::string out;
  bool yes = false;
};

struct LoginArgs {
  std::string name;
  std::string role;
};

// On the session's channel, which outlives it.
std::unique_ptr<Access> AccessOf(Session& session) {
  return v1::AccessService::NewStub(std::shared_ptr<grpc::ChannelInterface>(
      std::shared_ptr<grpc::ChannelInterface>(), &session.connection().channel()));
}

StatusOr<v1::CreateOperatorRequest> ReadRequest(const OperatorArgs& args) {
  v1::CreateOperatorRequest request;
  request.set_name(args.name);
  const std::optional<v1::Role> role = ParseRole(args.role);
  if (!role) {
    return InvalidArgument("--role `" + args.role + "`: expected viewer, operator or admin");
  }
  request.set_role(*role);
  if (args.life.empty()) return request;
  const std::optional<Millis> life = ParseDuration(args.life);
  if (!life)
    return InvalidArgument("--for `" + args.life + "` is not a duration; for example 90d, 12h");
  request.mutable_ttl()->set_seconds(life->count() / 1000);
  return request;
}

// The key is on disk before the controller is asked: a certificate without its key is of no use,
// and keeps the name from being given again.
StatusOr<std::string> PutKey(const std::string& path) {
  struct stat info {};
  if (::lstat(path.c_str(), &info) == 0) {
    return AlreadyExists(path + " already exists: choose another file with --out");
  }
  DROVER_ASSIGN_OR_RETURN(const std::string key, crypto::GenerateKey());
  DROVER_RETURN_IF_ERROR(WriteFileAtomically(path, key, 0600));
  return key;
}

Exit Create(Session& session, const OperatorArgs& args) {
  if (const Status can = session.CanShow(); !can.ok()) return session.Fail(can);
  StatusOr<v1::CreateOperatorRequest> request = ReadRequest(args);
  if (!request.ok()) return session.Fail(request.status());
  const std::string path = args.out.empty() ? args.name + ".pem" : args.out;
  const StatusOr<std::string> key = PutKey(path);
  if (!key.ok()) return session.Fail(key.status());
  const auto signing = crypto::MakeSigningRequest(*key, args.name);
  v1::CreateOperatorResponse made;
  grpc::Status status = signing.ok() ? grpc::Status::OK : rpc::ToGrpc(signing.status());
  if (status.ok()) {
    request->set_signing_request(*signing);
    status = session.Call(*AccessOf(session), &Access::CreateOperator, *request, made);
  }
  if (!status.ok()) {
    ::unlink(path.c_str());
    return session.Fail(status);
  }
  const rpc::IdentityFile file{made.address(), {made.authority(), *key, made.certificate()}};
  const std::string until = FormatTime(ToTime(made.operator_().certificate_ends())).substr(0, 10);
  const Status written = WriteFileAtomically(
      path,
      rpc::FormatIdentityFile(file, "Drover: " + args.name + ", " + args.role + ", until " + until +
                                        ". Anyone with this file can act as " + args.name + "."));
  if (!written.ok()) return session.Fail(written);
  session.SayLines(RenderNewOperator(made.operator_(), path, session.ErrView()));
  return session.Show(made.operator_(), {Line(path)});
}

Exit List(Session& session, const NoArgs&) {
  v1::ListOperatorsResponse response;
  const grpc::Status status = session.Call(*AccessOf(session), &Access::ListOperators,
                                           v1::ListOperatorsRequest(), response);
  if (!status.ok()) return session.Fail(status);
  return session.Show(response, RenderOperators(response.operators(), session.OutView()));
}

Exit Revoke(Session& session, const OperatorArgs& args) {
  if (const Status can = session.CanShow(); !can.ok()) return session.Fail(can);
  if (!session.Confirm("Revoke " + args.name + "? The certificate will be rejected, and " +
                           args.name + " will be signed out of the web UI.",
                       args.yes)) {
    return session.Fail("not revoked: nothing was changed");
  }
  v1::RevokeOperatorRequest request;
  request.set_name(args.name);
  v1::RevokeOperatorResponse response;
  const grpc::Status status =
      session.Call(*AccessOf(session), &Access::RevokeOperator, request, response);
  if (!status.ok()) return session.Fail(status);
  return session.Show(response.operator_(),
                      {Line(Sanitize(response.operator_().name()) + " is revoked")});
}

// Over the socket the controller knows no name: the system's is the best guess.
std::string OwnName(Session& session) {
  return session.connection().target().is_unix() ? session.env().variable("USER") : "";
}

Exit Login(Session& session, const LoginArgs& args) {
  v1::CreateSignInRequest request;
  request.set_name(args.name.empty() ? OwnName(session) : args.name);
  if (!args.role.empty()) {
    const std::optional<v1::Role> role = ParseRole(args.role);
    if (!role) {
      return session.Fail("--role `" + args.role + "`: expected viewer, operator or admin");
    }
    request.set_role(*role);
  }
  v1::CreateSignInResponse response;
  const grpc::Status status =
      session.Call(*AccessOf(session), &Access::CreateSignIn, request, response);
  if (!status.ok()) return session.Fail(status);
  if (session.is_table()) {
    session.Say("This single-use link signs in " + Sanitize(response.name()) + " as " +
                RoleWord(response.role()) + " and expires in five minutes:");
  }
  return session.Show(response, {Line(Sanitize(response.url()))});
}

}  // namespace

void AddOperators(ArgParser& app, Command& selected) {
  ArgParser* group = app.add_subcommand("operator", "Manage client certificates for remote access");
  Declare(group, selected, {.for_fleet = true});
  group->require_subcommand(1);
  auto args = std::make_shared<OperatorArgs>();
  ArgParser* create =
      group->add_subcommand("create", "Create a key and a client certificate in one file");
  AddName(create, "name", args->name, "NAME", "User name");
  create->add_option("--role", args->role, "viewer, operator or admin")
      ->type_name("ROLE")
      ->required();
  create->add_option("--for", args->life, "Validity period, 1h to 365d (default 90d)")
      ->type_name("DURATION");
  create->add_option("--out", args->out, "Output file (default NAME.pem)")->type_name("FILE");
  OnRun(create, selected, args, &Create);
  OnRun(group->add_subcommand("ls", "List certificates, including expired and revoked ones"),
        selected, std::make_shared<NoArgs>(), &List);
  ArgParser* revoke = group->add_subcommand("revoke", "Revoke a user's certificate");
  AddName(revoke, "name", args->name, "OPERATOR", "User name");
  revoke->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  OnRun(revoke, selected, args, &Revoke);
}

void AddWeb(ArgParser& app, Command& selected) {
  ArgParser* group = app.add_subcommand("web", "Access the web UI");
  Declare(group, selected, {.for_fleet = true});
  group->require_subcommand(1);
  auto args = std::make_shared<LoginArgs>();
  ArgParser* login =
      group->add_subcommand("login", "Print a single-use sign-in link for the web UI");
  login->add_option("--as", args->name, "User to sign in (default: you)")->type_name("NAME");
  login
      ->add_option(
          "--role", args->role,
          "Role of the session (default and maximum: the lower of your role and drover-web's)")
      ->type_name("ROLE");
  OnRun(login, selected, args, &Login);
}

}  // namespace drover::cli
