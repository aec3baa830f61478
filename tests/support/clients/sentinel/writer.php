<?php
// Writes through the Sentinel client of Predis; see failover.py.

// Debian's Predis is older than its PHP
error_reporting(E_ALL & ~E_DEPRECATED);
require 'Predis/Autoloader.php';
Predis\Autoloader::register();

[, $prefix, $password] = $argv;
$sentinels = array_map(fn ($port) => "tcp://127.0.0.1:$port", array_slice($argv, 3));
$options = ['replication' => 'sentinel', 'service' => 'sojourn', 'parameters' => ['username' => 'shop', 'password' => $password]];
for ($number = 0; ; $number++) {
    try {
        // a client for each request, as PHP has it; Predis never returns to a Sentinel that has failed
        (new Predis\Client($sentinels, $options))->set("$prefix$number", $number);
        echo "$number\n";
    } catch (Predis\PredisException) {
    }
    usleep(20000);
}
