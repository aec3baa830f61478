<?php
// A PHP app with sessions in phpredis. instances.py describes its pages and variables.
declare(strict_types=1);

$url = parse_url(getenv('REDIS_URL'));
$credentials = isset($url['user']) ? [$url['user'], $url['pass']] : null;
$prefix = getenv('KEY_PREFIX');
ini_set('session.save_handler', 'redis');
$options = http_build_query(array_filter(['prefix' => $prefix, 'auth' => $credentials]));
ini_set('session.save_path', "tcp://{$url['host']}:{$url['port']}?$options");
ini_set('session.serialize_handler', getenv('STORE') ?: 'php');
ini_set('session.use_strict_mode', getenv('STRICT_MODE') ? '1' : '0');
if (!session_start()) {
    http_response_code(500);
    exit;
}

function cache(array $url, ?array $credentials): Redis {
    $redis = new Redis;
    $redis->connect($url['host'], $url['port']);
    if ($credentials) $redis->auth($credentials);
    $redis->setOption(Redis::OPT_SERIALIZER, Redis::SERIALIZER_PHP);
    return $redis;
}

switch ($_SERVER['REQUEST_METHOD'] . ' ' . parse_url($_SERVER['REQUEST_URI'], PHP_URL_PATH)) {
    case 'GET /sign-in':
        echo 'token=', $_SESSION['csrf_token'] ??= bin2hex(random_bytes(16));
        break;
    case 'POST /sign-in':
        if ($_POST['token'] !== ($_SESSION['csrf_token'] ?? null)) {
            http_response_code(403);
            break;
        }
        if (!getenv('KEEP_ID')) session_regenerate_id(true);
        if (getenv('USER_ARRAY')) {
            $_SESSION['user'] = ['id' => (int) $_POST['user'], 'name' => 'Ada'];
        } else {
            $_SESSION['user_id'] = (int) $_POST['user'];
        }
        break;
    case 'GET /user':
        echo $_SESSION['user_id'] ?? $_SESSION['user']['id'] ?? '';
        break;
    case 'GET /sign-out':
        if (isset($_GET['everywhere'])) cache($url, $credentials)->rawCommand('SOJOURN.REVOKE', $_SESSION['user_id']);
        unset($_SESSION['user_id']);
        break;
    case 'GET /large':
        $_SESSION['note'] = str_repeat('Leave it at the door. ', 100);
        break;
    case 'GET /slow':
        $_SESSION['visits'] = ($_SESSION['visits'] ?? 0) + 1;
        fread(fsockopen('127.0.0.1', (int) $_GET['gate']), 1);
        break;
    case 'GET /failed-form':
        $_SESSION['old_input'] = $_GET;
        $_SESSION['return_to'] = $_SERVER['REQUEST_URI'];
        break;
    case 'GET /cache':
        cache($url, $credentials)->setex("{$prefix}order:{$_GET['user']}", 3600, ['user_id' => $_GET['user'], 'total' => 1990]);
        break;
    case 'GET /cached':
        echo cache($url, $credentials)->get("{$prefix}order:{$_GET['user']}")['user_id'] ?? '';
        break;
    default:
        http_response_code(404);
}
