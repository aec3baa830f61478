# Counts visits at the Redis URL in its argument as PHP would: on a new connection each, and without retries.
# If the host has several addresses, it tries them in turn.
#
# Prints one line for each visit: the reply, "refused", or "closed" if the connection ends without a reply.
use strict;
use warnings;
use IO::Socket::INET;

my ($password, $address) = shift =~ m{^redis://[^:]+:([^@]+)@(.+)$} or die "no Redis URL\n";
$| = 1;
$SIG{PIPE} = 'IGNORE';

sub visit {
    my $socket = IO::Socket::INET->new(PeerAddr => $address, MultiHomed => 1) or return "refused\n";
    my $reply;
    for my $command ("AUTH $password", "INCR visits") {
        print $socket "$command\r\n";
        $reply = <$socket> // return "closed\n";
    }
    return $reply;
}

while (1) {
    print visit();
    select undef, undef, undef, 0.01;
}
