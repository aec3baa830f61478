<?php
// PHP's own sessions with phpredis, which connects for each request. visitors.rs describes the requests.

declare(strict_types=1);

$url = parse_url(getenv('REDIS_URL'));
ini_set('session.save_handler', 'redis');
ini_set('session.save_path', "tcp://{$url['host']}:{$url['port']}?auth[]={$url['user']}&auth[]={$url['pass']}");
session_start();

[, $route, $argument] = explode('/', $_SERVER['REQUEST_URI']);
if ($route === 'start') {
    // the filler brings a session to about 300 bytes
    $_SESSION = ['name' => $argument, 'visits' => 0, 'filler' => str_repeat('x', 240)];
}
$answer = $_SESSION['name'] . ' ' . ($route === 'save' ? ++$_SESSION['visits'] : $argument);
session_write_close();
echo $answer;
