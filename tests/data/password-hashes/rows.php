<?php
// Prints the rows of Symfony, Laravel and PHP itself. `generate` runs it.
use Illuminate\Hashing as Laravel;
use Symfony\Component\PasswordHasher\Hasher as Symfony;

spl_autoload_register(fn ($class) => require strtr($class, '\\', '/') . '.php');

const PASSWORD = 'Grüße aus Köln 7';
const SALT = 'k3Jx.9Qm/Zp0aLw2Vt7YbN5cRd8EfGh1IiOoUu4SsTt';

function row($source, $hash, $isFast, $more = [], $password = PASSWORD)
{
    $row = ['source' => $source, 'password' => $password, 'hash' => ['text' => ['hash' => $hash] + $more], 'is_fast' => $isFast];
    echo json_encode($row, JSON_UNESCAPED_UNICODE | JSON_UNESCAPED_SLASHES), "\n";
}

$bcrypt = new Symfony\NativePasswordHasher(cost: 4, algorithm: PASSWORD_BCRYPT);
foreach (['' => PASSWORD, ', over 72 bytes' => str_repeat(PASSWORD, 5), ', with NUL' => "before\0after"] as $case => $password) {
    row("Symfony 5.4 bcrypt$case", $bcrypt->hash($password), false, password: $password);
}
row('Symfony 5.4 argon2i', (new Symfony\NativePasswordHasher(3, 1 << 19, algorithm: PASSWORD_ARGON2I))->hash(PASSWORD), false);
row('Symfony 5.4 sodium', (new Symfony\SodiumPasswordHasher(3, 1 << 19))->hash(PASSWORD), false);
$digest = new Symfony\MessageDigestPasswordHasher();
row('Symfony 5.4 sha512', $digest->hash(PASSWORD, SALT), true, ['salt' => SALT, 'scheme' => 'symfony']);
row('Symfony 5.4 sha512, no salt', $digest->hash(PASSWORD), true, ['scheme' => 'symfony']);
row('Symfony 5.4 pbkdf2', (new Symfony\Pbkdf2PasswordHasher())->hash(PASSWORD, SALT), true, ['salt' => SALT, 'scheme' => 'symfony-pbkdf2']);

row('Laravel 8 bcrypt', (new Laravel\BcryptHasher(['rounds' => 4]))->make(PASSWORD), false);
row('Laravel 8 argon2i', (new Laravel\ArgonHasher(['memory' => 512]))->make(PASSWORD), false);
row('Laravel 8 argon2id', (new Laravel\Argon2IdHasher(['memory' => 512]))->make(PASSWORD), false);

foreach (['md5', 'sha1', 'sha256', 'sha512'] as $name) {
    row("PHP hash() $name", hash($name, PASSWORD), true, ['scheme' => $name]);
    row("PHP hash() $name-salt-first", base64_encode(hash($name, SALT . PASSWORD, true)), true, ['salt' => SALT, 'scheme' => "$name-salt-first"]);
    row("PHP hash() $name-salt-last", strtoupper(hash($name, PASSWORD . SALT)), true, ['salt' => SALT, 'scheme' => "$name-salt-last"]);
}
row('plain text', PASSWORD, true, ['scheme' => 'plain']);
