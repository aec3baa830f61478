<?php
// Saves a session with references, or with an unusual first variable. The argument names the case.
ini_set('session.save_handler', 'redis');
ini_set('session.save_path', str_replace('redis://', 'tcp://', getenv('REDIS_URL')));
ini_set('session.serialize_handler', $argv[2] ?? 'php');
session_start();

class User {
    public function __construct(public int $id, public string $name) {}
}

/** Each value has a number, by which a reference names it. `r:` has a number of its own, and `R:` has none. */
function save_earlier_values(): void {
    $seller = new User(99, 'Grace');
    $_SESSION['visits'] = 3;
    $_SESSION['filter'] = ['price' => 19.9, 'tags' => ['new', null], 'in_stock' => true];
    $_SESSION['seller'] = $seller;
    $_SESSION['last_seller'] = $seller;
    $_SESSION['page_views'] = &$_SESSION['visits'];
    $_SESSION['sellers'] = [$seller, &$_SESSION['filter']['tags'], new User(98, 'Alan')];
}

switch ($argv[1]) {
    case 'reference':
        save_earlier_values();
        $user = new User(17, 'Ada');
        $_SESSION['order'] = ['checker' => new User(97, 'Joan'), 'buyer' => $user, 'packer' => new User(96, 'Mary')];
        $_SESSION['user'] = $user;
        break;
    case 'reference-variable':
        save_earlier_values();
        $_SESSION['order'] = ['checker_id' => 97, 'buyer_id' => 17, 'packer_id' => 96];
        $_SESSION['user_id'] = &$_SESSION['order']['buyer_id'];
        break;
    case 'bracket':
        $_SESSION = ['[shop]theme' => 'dark', 'user_id' => 17];
        break;
    case 'brace':
        $_SESSION = ['{shop}theme' => 'dark', 'user_id' => 17];
        break;
}
