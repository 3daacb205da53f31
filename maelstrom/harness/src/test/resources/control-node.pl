#!/usr/bin/env perl
# SPDX-License-Identifier: Apache-2.0
#
# Small Maelstrom nodes with known verdicts: control-node.pl WORKLOAD TRAIT. Without a known trait
# it is a correct single node. Perl, because the tests start about a hundred of them.
use strict;
use warnings;
use JSON::PP;
use Time::HiRes qw(sleep time);

my ($workload, $trait) = @ARGV;
my $json = JSON::PP->new->canonical;
my ($me, @peers, @neighbors, @deferred, %added, %values, %logs, %committed, %clients);
my ($last_id, $count) = (0, 0);
my $is_set = $workload =~ /broadcast|g-set/;
$| = $trait ne 'no-flush';

sub is { return $trait eq $_[0] }
sub error { return {type => 'error', code => $_[0]} }

sub send_to {
  my ($dest, $body) = @_;
  my $src = is('unknown-src') ? 'nobody' : is('fixed-src') ? 'n0' : $me;
  print $json->encode({src => $src, dest => $dest, body => $body}), is('no-newline') ? '' : "\n";
}

sub receive {
  my $line = <STDIN>;
  exit 0 unless defined $line;
  return $json->decode($line);
}

# Waits for the reply. Peers are served meanwhile, so that two nodes cannot deadlock.
sub call {
  my ($dest, $body) = @_;
  my $id = ++$last_id;
  send_to($dest, {%$body, msg_id => $id});
  while (1) {
    my $message = receive();
    my $reply_to = delete $message->{body}{in_reply_to};
    return $message->{body} if defined $reply_to && $reply_to == $id;
    $message->{body}{type} eq 'pull' ? handle($message) : push @deferred, $message;
  }
}

sub add {
  my ($body) = @_;
  my $value = $body->{message} // $body->{element} // $body->{delta};
  return error(11) if is('refuses');
  $value = abs $value if is('unsigned');
  $added{"$me-" . ++$count} = [$value, time];
  if (is('one-hop')) { send_to($_, {type => 'push', added => {"$me-$count" => [$value, 0]}}) for @neighbors }
  return is('applies-refused') && $count == 2 ? error(11) : {};
}

sub read_all {
  my ($body, $client) = @_;
  # Lazy replicas catch up at a client's first read and at every fifth after it.
  if (is('lazy') && $clients{$client}++ % 5 == 0) {
    for my $peer (@peers) {
      my $theirs = call($peer, {type => 'pull'})->{added};
      %added = (%added, %$theirs);
    }
  }
  my @seen = map { $_->[0] } grep { !is('delayed') || $_->[1] < time - 0.3 } values %added;
  push @seen, -7 if is('invents');
  return {$workload eq 'broadcast' ? 'messages' : 'value' => \@seen} if $is_set;
  my $sum = 0;
  $sum += $_ for @seen;
  return {value => is('doubles') ? 2 * $sum : is('string') ? "$sum" : $sum};
}

sub key_value {
  my ($body) = @_;
  return call($trait, $body) if $trait =~ /-kv$/;
  my ($type, $key) = @$body{qw(type key)};
  if ($type ne 'write') {
    return error(20) unless exists $values{$key};
    return {value => $values{$key}} if $type eq 'read';
    return error(22) if $values{$key} != $body->{from} || is('never-swaps');
  }
  $values{$key} = $body->{value} // $body->{to} unless is('drops-writes');
  return {};
}

sub poll {
  my ($body) = @_;
  my %found;
  while (my ($key, $from) = each %{$body->{offsets}}) {
    my @records = @{$logs{$key} // []};
    @records = grep { $_->[2] < time - 0.3 } @records if is('delayed');
    splice @records, 3 if is('prefix') && @records > 3;
    @records = grep { $_->[0] >= $from } @records unless is('rewinds');
    splice @records, 2 if is('pages') && @records > 2;
    @records = $records[-1] if is('newest') && @records;
    $found{$key} = [map { [@$_[0, 1]] } @records] unless is('empty');
  }
  return {msgs => \%found};
}

sub transaction {
  my ($body) = @_;
  return {} if is('no-txn');
  my @steps = @{$body->{txn}};
  my $state = is('stale-reads') && !grep({ $_->[0] ne 'r' } @steps) ? {} : \%values;
  for my $step (@steps) {
    my ($kind, $key, $value) = @$step;
    if    ($kind eq 'r') { $step->[2] = $state->{$key} }
    elsif ($kind eq 'w') { $state->{$key} = $value }
    else                 { $state->{$key} = [@{$state->{$key} // []}, $value] }
  }
  return error(30) if is('dirty') && ++$count % 3 == 0;
  return {txn => is('reorders') ? [reverse @steps] : \@steps};
}

# What the node prints in place of its first echo.
my %output = (
  logs         => sub { print "got a request\n" },
  array        => sub { print "[1,2]\n" },
  blank        => sub { print "\n" },
  'cut-off'    => sub { print qq({"src":"$me",\n) },
  'two-a-line' => sub { print qq({"a":1}{"b":2}\n) },
  'no-body'    => sub { print qq({"src":"$me","dest":"c1"}\n) },
  'bad-utf8'   => sub { print "caf\xe9\n" },
  endless      => sub { print 'x' x (1 << 20) while 1 },
  'to-nowhere' => sub { send_to('lin-kw', {type => 'read'}) },
  surrogate    => sub { print qq({"src":"$me","dest":"c1","body":{"type":"\\ud800","in_reply_to":1}}\n) },
  exits        => sub { print STDERR "out of luck\n"; exit 3 },
  floods       => sub {
    my $line = qq({"src":"$me","dest":"$me","body":{"pad":") . 'x' x 100_000 . qq("}}\n);
    print $line for 1 .. 700;
    exit 0;
  },
);

my %handlers = (
  init => sub {
    $me = $_[0]{node_id};
    @peers = grep { $_ ne $me } @{$_[0]{node_ids}};
    print STDERR "$me is up\n";
    # A test leaves one of these files for the next start.
    sleep 4 if unlink 'starts-slowly';
    push @deferred, receive() if unlink 'awaits-a-peer';
    if (unlink 'needs-a-peer') {
      send_to($peers[0], {type => 'push', added => {}});
      push @deferred, receive();
    }
    print STDERR "\e[31mred\e[0m \e[2J\xc2\x9b\n" if is('escapes');
    exit 4 if is('no-start');
    return $_[1] =~ /^c\d+$/ && !is('mute') ? {} : undef;
  },
  echo => sub {
    $output{$trait}->() if $output{$trait};
    if (is('star')) { send_to($_, {type => 'push', added => {}}) for $me eq 'n1' ? @peers : 'n1' }
    sleep 1.2 if is('slow');
    return error(10) if is('refuses');
    return {echo => is('garbles') ? 'other' : $_[0]{echo}, is('wrong-type') ? (type => 'echo') : ()};
  },
  generate => sub {
    return {id => call('lin-tso', {type => 'ts'})->{ts}} if is('lin-tso');
    return is('no-id') ? {} : {id => [is('local') ? 0 : $me, ++$count]};
  },
  topology  => sub { @neighbors = @{$_[0]{topology}{$me}}; return {} },
  broadcast => \&add,
  broadcast_ok => sub { return undef },
  add       => \&add,
  push      => sub { %added = (%added, %{$_[0]{added}}); return undef },
  pull      => sub { return {added => \%added} },
  read      => $workload eq 'lin-kv' ? \&key_value : \&read_all,
  write     => \&key_value,
  cas       => \&key_value,
  send      => sub {
    my $log = $logs{$_[0]{key}} //= [];
    push @$log, [@$log * (is('pages') ? 10 : 1), $_[0]{msg}, time];
    return {offset => $log->[-1][0]};
  },
  poll           => \&poll,
  commit_offsets => sub { %committed = (%committed, %{$_[0]{offsets}}) unless is('no-commits'); return {} },
  list_committed_offsets => sub {
    return {offsets => {map { $_ => ($committed{$_} // 0) + (is('overcommits') ? 5 : 0) } grep { %committed || !is('no-commits') } @{$_[0]{keys}}}};
  },
  txn => \&transaction,
);

# How the node answers the faults that need its cooperation.
my %cooperation = (
  declines   => error(11),
  unaffected => {slowed_syncs => 0, failed_writes => 0, changed => JSON::PP::false},
  affected   => {slowed_syncs => 1, failed_writes => 1, changed => JSON::PP::true},
);
if ($cooperation{$trait}) { $handlers{$_} = sub { $cooperation{$trait} } for qw(balsa_disk balsa_learners) }

sub handle {
  my ($message) = @_;
  my $body = $message->{body};
  my $handler = $handlers{$body->{type}} // sub { error(10) };
  my $reply = $handler->($body, $message->{src}) or return;
  my @reply_to = is('no-reply-to') ? () : (in_reply_to => $body->{msg_id});
  send_to($message->{src}, {type => "$body->{type}_ok", %$reply, @reply_to});
}

# Like a wrapper script without exec, whose child ignores the end of its input.
if (is('forks')) {
  my $child = fork;
  if (!$child) { sleep 600; exit 0 }
  print STDERR "child $child\n";
}

handle(shift @deferred // receive()) while 1;
