<?php

declare(strict_types=1);

require __DIR__ . '/../shared/shop.php';

const UNLOCK = "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end";

function start_session(): void
{
    $url = parse_url(getenv('REDIS_URL'));
    $options = isset($url['pass']) ? "?auth={$url['pass']}" : '';
    ini_set('session.save_handler', 'redis');
    ini_set('session.save_path', "tcp://{$url['host']}:{$url['port']}$options");
    ini_set('session.serialize_handler', getenv('STORE') ?: 'php');
    ini_set('session.use_strict_mode', getenv('STRICT_MODE') ?: '0');
    ini_set('redis.session.locking_enabled', getenv('LOCKING') ?: '0');
    session_start() || throw new RuntimeException('the session does not start');
}

function sign_in(): void
{
    if ($_POST['token'] !== ($_SESSION['csrf_token'] ?? null)) {
        http_response_code(403);
        return;
    }
    if (!getenv('KEEP_ID')) {
        session_regenerate_id(true);
    }
    if (getenv('USER_ARRAY')) {
        $_SESSION['user'] = ['id' => (int) $_POST['user'], 'name' => 'Ada'];
    } else {
        $_SESSION['user_id'] = (int) $_POST['user'];
    }
}

function sign_out(): void
{
    if (isset($_GET['everywhere'])) {
        is_int(connect()->rawCommand('SOJOURN.REVOKE', $_SESSION['user_id'])) || http_response_code(500);
    }
    unset($_SESSION['user_id']);
}

function save_slowly(): void
{
    $_SESSION['visits'] = ($_SESSION['visits'] ?? 0) + 1;
    wait_at_gate();
}

function save_form(): void
{
    $_SESSION['old_input'] = $_GET;
    $_SESSION['return_to'] = $_SERVER['REQUEST_URI'];
}

function cached_version(Redis $redis): string
{
    $redis->setOption(Redis::OPT_SERIALIZER, Redis::SERIALIZER_PHP);
    if (!$order = $redis->get("order:{$_GET['id']}")) {
        $order = create_order();
        $redis->setex("order:{$_GET['id']}", HOUR_SECS, $order);
    }
    return $order['version'];
}

function count_request(string $key): int
{
    [$count] = connect()->multi()->incr($key)->expire($key, HOUR_SECS)->exec();
    return $count;
}

start_session();
echo match (parse_url($_SERVER['REQUEST_URI'], PHP_URL_PATH)) {
    '/sign-in' => $_POST ? sign_in() : 'token=' . $_SESSION['csrf_token'] ??= bin2hex(random_bytes(16)),
    '/session' => describe($_SESSION['user_id'] ?? $_SESSION['user']['id'] ?? null, $_SESSION),
    '/sign-out' => sign_out(),
    '/cart' => $_SESSION['cart'] = ($_SESSION['cart'] ?? 0) + 1,
    '/large' => $_SESSION['note'] = note(),
    '/failed-form' => save_form(),
    '/slow' => save_slowly(),
    '/page' => cached_version(connect()),
    '/invalidate' => connect()->del("order:{$_GET['id']}"),
    '/lock' => yes_or_no(connect()->set("lock:{$_GET['name']}", $_GET['owner'], ['nx', 'ex' => HOUR_SECS])),
    '/unlock' => connect()->eval(UNLOCK, ["lock:{$_GET['name']}", $_GET['owner']], 1),
    '/limited' => yes_or_no(count_request("limit:{$_GET['client']}") <= 3),
    '/job' => connect()->lPush('jobs', $_GET['id']),
    '/bulk' => connect()->lPush('jobs', ...explode(',', $_GET['ids'])),
};
