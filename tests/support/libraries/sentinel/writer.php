<?php
// Writes through the Sentinel client of Predis; see main.py.

// Debian's Predis is older than its PHP
error_reporting(E_ALL & ~E_DEPRECATED);
require 'Predis/Autoloader.php';
Predis\Autoloader::register();

[, $prefix, $password, $port] = $argv;
$sentinels = array_map(fn ($host) => "tcp://$host:$port", array_slice($argv, 4));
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
