<?php
// PHP with the manual's settings for REDIS_URL, and with session locks. It counts the visits of a session.
declare(strict_types=1);

$url = parse_url(getenv('REDIS_URL'));
ini_set('display_errors', '0');
ini_set('session.save_handler', 'redis');
ini_set('session.save_path', "tcp://{$url['host']}:{$url['port']}?auth={$url['pass']}");
ini_set('session.use_strict_mode', '1');
ini_set('redis.session.locking_enabled', '1');
if (!session_start()) {
    http_response_code(500);
    exit;
}
$_SESSION['visits'] = ($_SESSION['visits'] ?? 0) + 1;
echo $_SESSION['visits'];
