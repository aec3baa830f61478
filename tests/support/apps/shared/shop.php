<?php

// What the apps in PHP share.

declare(strict_types=1);

const HOUR_SECS = 3600;

function note(): string
{
    return str_repeat('Leave it at the door. ', 100);
}

function describe(mixed $user, array $session): string
{
    return implode(',', [$user, $session['cart'] ?? 0, strlen($session['note'] ?? '')]);
}

function wait_at_gate(): void
{
    fread(fsockopen('127.0.0.1', (int) $_GET['gate']), 1);
}

function create_order(): array
{
    $padding = bin2hex(random_bytes(intdiv((int) $_GET['size'], 2)));
    return ['user_id' => $_GET['id'], 'version' => $_GET['version'], 'padding' => $padding];
}

function yes_or_no(bool $answer): string
{
    return $answer ? 'yes' : 'no';
}

function connect(): Redis
{
    $url = parse_url(getenv('REDIS_URL'));
    $redis = new Redis();
    $redis->connect($url['host'], $url['port']);
    if (isset($url['user'])) {
        $redis->auth([$url['user'], $url['pass']]);
    }
    return $redis;
}

function run_job(string $id): void
{
    if (str_starts_with($id, 'flaky') && !file_exists($id)) {
        touch($id);
        throw new DomainException('the first attempt fails');
    }
    file_put_contents('runs', "$id\n", FILE_APPEND);
}
