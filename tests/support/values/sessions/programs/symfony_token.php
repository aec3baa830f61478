<?php
// Saves a session with another token or kind of user, as Symfony's ContextListener does. The argument names the case.
require_once 'Symfony/Bundle/SecurityBundle/autoload.php';
require_once 'Symfony/Component/Cache/autoload.php';
require_once 'Symfony/Component/Uid/autoload.php';

use Symfony\Component\HttpFoundation\Session\{Session, Storage};
use Symfony\Component\Security\Core\Authentication\Token;
use Symfony\Component\Security\Core\User\{InMemoryUser, UserInterface};
use Symfony\Component\Security\Http\Authenticator\Token\PostAuthenticationToken;
use Symfony\Component\Uid\Uuid;

class User implements UserInterface {
    public function __construct(protected int|Uuid $id, protected string $email = 'ada@example.com') {}

    public function getUserIdentifier(): string {
        return $this->email;
    }

    public function getRoles(): array {
        return ['ROLE_USER'];
    }

    public function eraseCredentials(): void {}
}

/** Symfony's demo app stores its user in this way. */
class UserAsList extends User {
    public function __serialize(): array {
        return [$this->id, $this->email, 'the hash of a password'];
    }
}

$user = new InMemoryUser('17', 'any');
$roles = ['ROLE_USER'];
$uuid = Uuid::fromString('01890a5d-ac96-774b-bcce-b30209900017');
$admin = new Token\UsernamePasswordToken(new InMemoryUser('99', 'any'), 'main', $roles);
$token = match ($argv[1]) {
    'custom-authenticator' => new PostAuthenticationToken($user, 'main', $roles),
    'remember-me' => new Token\RememberMeToken($user, 'main', 'a secret for this test'),
    'switch-user' => new Token\SwitchUserToken($user, 'main', $roles, $admin),
    'list' => new Token\UsernamePasswordToken(new UserAsList(17), 'main', $roles),
    'uuid' => new Token\UsernamePasswordToken(new User($uuid), 'main', $roles),
};

$handler = Storage\Handler\SessionHandlerFactory::createHandler(getenv('REDIS_URL'));
$session = new Session(new Storage\NativeSessionStorage([], $handler));
$session->set('_security_main', serialize($token));
$session->save();
