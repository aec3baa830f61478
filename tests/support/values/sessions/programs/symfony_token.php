<?php
// Saves a session with another of Symfony's tokens, as its ContextListener does. The argument names the token.
require_once 'Symfony/Bundle/SecurityBundle/autoload.php';
require_once 'Symfony/Component/Cache/autoload.php';

use Symfony\Component\HttpFoundation\Session\{Session, Storage};
use Symfony\Component\Security\Core\Authentication\Token;
use Symfony\Component\Security\Core\User\InMemoryUser;
use Symfony\Component\Security\Http\Authenticator\Token\PostAuthenticationToken;

$user = new InMemoryUser('17', 'any');
$roles = ['ROLE_USER'];
$admin = new Token\UsernamePasswordToken(new InMemoryUser('99', 'any'), 'main', $roles);
$token = match ($argv[1]) {
    'custom-authenticator' => new PostAuthenticationToken($user, 'main', $roles),
    'remember-me' => new Token\RememberMeToken($user, 'main', 'a secret for this test'),
    'switch-user' => new Token\SwitchUserToken($user, 'main', $roles, $admin),
};

$handler = Storage\Handler\SessionHandlerFactory::createHandler(getenv('REDIS_URL'));
$session = new Session(new Storage\NativeSessionStorage([], $handler));
$session->set('_security_main', serialize($token));
$session->save();
