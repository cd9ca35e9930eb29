// drover token: create, list and revoke join tokens.
#include "common/base/words.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/table.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

using Fleet = v1::FleetService::Stub;

struct TokenArgs {
  std::string ttl;
  int uses = 1;
  bool all = false;
  std::string id;
};

Line TokenState(v1::JoinTokenState state) {
  switch (state) {
    case v1::JOIN_TOKEN_STATE_ACTIVE:
      return Line("active", Tone::kGood);
    case v1::JOIN_TOKEN_STATE_USED:
      return Line("used");
    case v1::JOIN_TOKEN_STATE_EXPIRED:
      return Line("expired");
    case v1::JOIN_TOKEN_STATE_REVOKED:
      return Line("revoked", Tone::kBad);
    default:
      return Line("unknown");
  }
}

std::string JoinedHosts(const v1::JoinToken& token) {
  return Sanitize(NearestInWords({token.hosts().begin(), token.hosts().end()}, ""));
}

Exit CreateToken(Session& session, const TokenArgs& args) {
  if (const Status can = session.CanShow(); !can.ok()) return session.Fail(can);
  v1::CreateJoinTokenRequest request;
  request.set_uses(args.uses);
  if (!args.ttl.empty()) {
    const std::optional<Millis> ttl = ParseDuration(args.ttl);
    if (!ttl)
      return session.Fail("--ttl `" + args.ttl + "` is not a duration; for example 90s, 15m, 1h");
    request.mutable_ttl()->set_seconds(ttl->count() / 1000);
  }
  v1::CreateJoinTokenResponse response;
  const grpc::Status status =
      session.Call(session.connection().fleet(), &Fleet::CreateJoinToken, request, response);
  if (!status.ok()) return session.Fail(status);
  if (session.is_table()) {
    const Time now = session.env().clock->Now();
    session.Say((args.uses == 1 ? "One host can join with this command"
                                : std::to_string(args.uses) + " hosts can join with token " +
                                      Sanitize(response.id())) +
                " until " + Moment(response.expires_at(), now) + " (in " +
                FormatDuration(Span(now, ToTime(response.expires_at()))) +
                "). Run it on the host as root:");
  }
  return session.Show(response, {Line("drover-agent join --token " + Sanitize(response.token()) +
                                      " " + Sanitize(response.agent_address()))});
}

Exit ListTokens(Session& session, const TokenArgs& args) {
  v1::ListJoinTokensRequest request;
  request.set_all(args.all);
  v1::ListJoinTokensResponse response;
  do {
    v1::ListJoinTokensResponse page;
    const grpc::Status status =
        session.Call(session.connection().fleet(), &Fleet::ListJoinTokens, request, page);
    if (!status.ok()) return session.Fail(status);
    response.mutable_tokens()->MergeFrom(page.tokens());
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  if (response.tokens().empty()) {
    return session.Show(response, {Line("no active join tokens; create one: drover token create")});
  }
  const View view = session.OutView();
  Table table({"ID", "STATE", "USED", "CREATED", "EXPIRES", "HOSTS"});
  for (const v1::JoinToken& token : response.tokens()) {
    table.Add({Line(Sanitize(token.id()), Tone::kBold), TokenState(token.state()),
               Line(std::to_string(token.used()) + "/" + std::to_string(token.uses())),
               Line(Ago(token.created_at(), view.now)), Line(Moment(token.expires_at(), view.now)),
               Line(JoinedHosts(token))});
  }
  return session.Show(response, table.Fit(view));
}

Exit RevokeToken(Session& session, const TokenArgs& args) {
  if (const Status can = session.CanShow(); !can.ok()) return session.Fail(can);
  v1::RevokeJoinTokenRequest request;
  request.set_id(args.id);
  v1::RevokeJoinTokenResponse response;
  const grpc::Status status =
      session.Call(session.connection().fleet(), &Fleet::RevokeJoinToken, request, response);
  if (!status.ok()) return session.Fail(status);
  const v1::JoinToken& token = response.token();
  Lines lines{Line("token " + Sanitize(token.id()) + " is revoked")};
  if (!token.hosts().empty()) {
    lines.emplace_back("hosts that joined with it stay enrolled: " + JoinedHosts(token));
  }
  return session.Show(token, lines);
}

}  // namespace

void AddToken(ArgParser& app, Command& selected) {
  ArgParser* group = app.add_subcommand("token", "Manage join tokens for hosts");
  Declare(group, selected, {.for_fleet = true});
  group->require_subcommand(1);
  auto args = std::make_shared<TokenArgs>();
  ArgParser* create =
      group->add_subcommand("create", "Create a token and print the join command to run on a host");
  create->add_option("--ttl", args->ttl, "Validity period, 1m to 168h (default 1h)")
      ->type_name("DURATION");
  create->add_option("--uses", args->uses, "How many hosts can join, 1 to 10000 (default 1)")
      ->type_name("N");
  OnRun(create, selected, args, &CreateToken);
  ArgParser* list = group->add_subcommand("ls", "List active join tokens");
  list->add_flag("--all", args->all, "Include used, expired and revoked tokens");
  OnRun(list, selected, args, &ListTokens);
  ArgParser* revoke = group->add_subcommand("revoke", "Refuse further joins with a token");
  AddName(revoke, "id", args->id, "ID", "The token's ID, from drover token ls");
  OnRun(revoke, selected, args, &RevokeToken);
}

}  // namespace drover::cli
