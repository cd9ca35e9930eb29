#!/usr/bin/perl
# A mock of OpenSearch Dashboards, after its source: `serve` runs it, and `check` asks whether it is green.
# tests/lab/README.md lists its variables.
use strict;
use warnings;
use IO::Select;
use IO::Socket::INET;

my $port = $ENV{COMPANION_PORT} // 5601;
my $version = $ENV{COMPANION_VERSION};
my $alias = $ENV{COMPANION_INDEX};
my @nodes = map { m{https?://([^:/]+):(\d+)} ? [$1, $2] : () } split /,/, $ENV{OPENSEARCH_HOSTS} // "";

sub fault { return ($ENV{COMPANION_FAULTY_VERSION} // $version) eq $version ? $ENV{"COMPANION_$_[0]"} // 0 : 0 }
sub say_line { print qq({"type":"log","tags":["$_[0]","$_[1]"],"pid":1,"message":"$_[2]"}\n) }

# The whole answer; empty if there is none in time.
sub ask {
  my ($host, $at, $request, $body) = @_;
  $body //= "";
  my $answer = "";
  eval {
    local $SIG{ALRM} = sub { die "late\n" };
    alarm($request =~ /^GET/ ? 2 : 30);
    my $socket = IO::Socket::INET->new(PeerAddr => $host, PeerPort => $at) or die "nobody listens\n";
    print $socket "$request HTTP/1.0\r\nHost: $host\r\nContent-Type: application/json\r\nContent-Length: " . length($body) . "\r\n\r\n$body";
    local $/;
    $answer = <$socket> // "";
  };
  alarm 0;
  return $answer;
}

sub cluster {
  for my $node (@nodes) {
    my $answer = ask(@$node, @_);
    return $answer if $answer;
  }
  return "";
}

# Why it cannot work with the nodes; empty if it can, or if it has none.
sub problem {
  return "" unless @nodes;
  my ($major, $minor) = split /\./, $version;
  my @versions = cluster("GET /_nodes/http?filter_path=nodes.*.version") =~ /"version"\s*:\s*"(\d+\.\d+)/g;
  for my $other (@versions) {
    my ($node_major, $node_minor) = split /\./, $other;
    return "a node runs $other" if $node_major != $major || $node_minor < $minor;
  }
  return @versions ? "" : "no node answers";
}

my ($source, $target, $copied_at, $waits);

# One step; true once the alias names an index of this version. Unlike the real one, it migrates at every new version.
sub migrate {
  return 1 unless $alias;
  my $mapping = cluster("GET /$alias/_mapping");
  return 1 if $mapping =~ /"built_for":"\Q$version\E"/;
  return 0 if $waits || $mapping !~ m{^HTTP/\S+ (200|404)};
  if (!$target) {
    ($source, my $number) = $mapping =~ /"(\Q$alias\E_(\d+))":/;
    my $next = $alias . "_" . (($number // 0) + 1);
    say_line("info", "savedobjects-service", "Creating index $next.");
    my $made = cluster("PUT /$next", qq({"settings":{"auto_expand_replicas":"0-1"},"mappings":{"_meta":{"built_for":"$version"}}}));
    if ($made =~ /resource_already_exists/) {
      say_line("warning", "savedobjects-service", "Another instance appears to be migrating. If there is none, delete index $next and restart.");
      $waits = 1;
    }
    return 0 unless $made =~ m{^HTTP/\S+ 200};
    ($target, $copied_at) = ($next, time + fault("MIGRATION_SECONDS"));
  }
  return 0 if time < $copied_at;
  my $objects = $source ? cluster("POST /$source/_search?size=1000&filter_path=hits.hits._id,hits.hits._source") : "";
  my $bulk = "";
  $bulk .= qq({"index":{"_id":"$1"}}\n$2\n) while $objects =~ /"_id":"([^"]+)","_source":(\{[^{}]*\})/g;
  cluster("POST /$target/_bulk?refresh", $bulk) if $bulk;
  my $remove = $source ? qq({"remove":{"index":"$source","alias":"$alias"}},) : "";
  cluster("POST /_aliases", qq({"actions":[$remove\{"add":{"index":"$target","alias":"$alias"}}]}));
  return 0;
}

sub answer {
  my ($path, $is_ready) = @_;
  return ("503 Service Unavailable", "OpenSearch Dashboards server is not ready yet") unless $is_ready;
  return ("401 Unauthorized", '{"statusCode":401,"message":"Authentication required"}') if $ENV{COMPANION_SECURED};
  if ($path ne "/api/status") {
    cluster("PUT /$alias/_create/config:$version", '{"type":"config"}') if $alias;
    return ("200 OK", "a page");
  }
  my $problem = problem();
  my $state = $problem ? "red" : "green";
  return ("200 OK", qq({"status":{"overall":{"state":"$state"},"statuses":[{"state":"$state","message":"$problem"}]}}));
}

sub serve {
  $| = 1;
  $SIG{TERM} = sub { print "told to stop\n"; exit 0 };
  $SIG{PIPE} = "IGNORE";
  sleep fault("LOAD_SECONDS");
  if (fault("UNKNOWN_KEY")) {
    print STDERR qq(\n FATAL  Error: Unknown configuration key(s): ") . fault("UNKNOWN_KEY") . qq("\n);
    exit 64;
  }
  my $server = IO::Socket::INET->new(LocalPort => $port, Listen => 16, ReuseAddr => 1) or die "port $port: $!\n";
  print "companion $version listens on $port\n";
  print "made to fail\n" if fault("FAULT");
  my $ready_at;
  while (1) {
    if (!$ready_at && !fault("FAULT") && !problem() && migrate()) {
      $ready_at = time;
      print "serves\n";
    }
    if ($ready_at && fault("TENANT_EXIT_SECONDS") && time >= $ready_at + fault("TENANT_EXIT_SECONDS")) {
      say_line("error", "plugins", "A tenant's index could not be migrated");
      exit 1;
    }
    next unless IO::Select->new($server)->can_read(0.5);
    my $client = $server->accept() or next;
    my ($path) = (<$client> // "") =~ /^\S+ (\S+)/;
    while (defined(my $line = <$client>)) { last if $line =~ /^\r?$/ }
    my ($status, $body) = answer($path // "/", $ready_at);
    print $client "HTTP/1.0 $status\r\nContent-Length: " . length($body) . "\r\n\r\n$body";
    close $client;
  }
}

if (($ARGV[0] // "") eq "check") { exit(ask("127.0.0.1", $port, "GET /api/status") =~ /"green"/ ? 0 : 1) }
serve();
