<?php
// Has Symfony store one session in Redis, with its default settings: php symfony.php PORT visitor|user
declare(strict_types=1);

namespace App\Entity;

use Symfony\Component\EventDispatcher\EventDispatcher;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\HttpFoundation\RequestStack;
use Symfony\Component\HttpFoundation\Response;
use Symfony\Component\HttpFoundation\Session\Session;
use Symfony\Component\HttpFoundation\Session\Storage\Handler\RedisSessionHandler;
use Symfony\Component\HttpFoundation\Session\Storage\NativeSessionStorage;
use Symfony\Component\HttpKernel\Controller\ControllerResolver;
use Symfony\Component\HttpKernel\Event\RequestEvent;
use Symfony\Component\HttpKernel\Event\ResponseEvent;
use Symfony\Component\HttpKernel\HttpKernel;
use Symfony\Component\Security\Core\Authentication\Token\Storage\TokenStorage;
use Symfony\Component\Security\Core\User\InMemoryUserProvider;
use Symfony\Component\Security\Core\User\PasswordAuthenticatedUserInterface;
use Symfony\Component\Security\Core\User\UserInterface;
use Symfony\Component\Security\Csrf\CsrfTokenManager;
use Symfony\Component\Security\Csrf\TokenStorage\SessionTokenStorage;
use Symfony\Component\Security\Http\Authentication\DefaultAuthenticationFailureHandler;
use Symfony\Component\Security\Http\Authentication\DefaultAuthenticationSuccessHandler;
use Symfony\Component\Security\Http\Authenticator\FormLoginAuthenticator;
use Symfony\Component\Security\Http\Authenticator\Passport\Badge\UserBadge;
use Symfony\Component\Security\Http\Firewall\ContextListener;
use Symfony\Component\Security\Http\HttpUtils;

foreach (['EventDispatcher', 'HttpKernel', 'Security/Csrf', 'Security/Http'] as $part) {
    require_once "Symfony/Component/$part/autoload.php";
}

const EMAIL = 'ada@example.com';

/** An entity as an app with Doctrine has it. People sign in with their email address. */
class User implements UserInterface, PasswordAuthenticatedUserInterface
{
    private ?int $id = 17;
    private ?string $email = EMAIL;
    private array $roles = [];
    private ?string $password = null;

    public function __construct()
    {
        $this->password = password_hash('correct horse battery', PASSWORD_BCRYPT);
    }

    public function getUserIdentifier(): string
    {
        return $this->email;
    }

    public function getUsername(): string
    {
        return $this->email;
    }

    public function getRoles(): array
    {
        return [...$this->roles, 'ROLE_USER'];
    }

    public function getPassword(): ?string
    {
        return $this->password;
    }

    public function getSalt(): ?string
    {
        return null;
    }

    public function eraseCredentials(): void
    {
    }
}

[, $port, $what] = $argv;
$redis = new \Redis();
$redis->connect('127.0.0.1', (int) $port);
$fields = ['_username' => EMAIL, '_password' => 'unchecked'];
$request = Request::create('https://shop.example.com/login', 'POST', $fields);
$request->setSession(new Session(new NativeSessionStorage([], new RedisSessionHandler($redis))));
$requests = new RequestStack();
$requests->push($request);

$kernel = new HttpKernel(new EventDispatcher(), new ControllerResolver());
$tokens = new TokenStorage();
$firewall = new ContextListener($tokens, [], 'main');
$firewall->authenticate(new RequestEvent($kernel, $request, HttpKernel::MAIN_REQUEST));
// the sign-in form asks for this
(new CsrfTokenManager(null, new SessionTokenStorage($requests), 'https-'))->getToken('authenticate');

if ($what === 'user') {
    $http = new HttpUtils();
    $onSuccess = new DefaultAuthenticationSuccessHandler($http);
    $onFailure = new DefaultAuthenticationFailureHandler($kernel, $http);
    $form = new FormLoginAuthenticator($http, new InMemoryUserProvider(), $onSuccess, $onFailure, []);
    $passport = $form->authenticate($request);
    $passport->addBadge(new UserBadge(EMAIL, fn () => new User()));
    $tokens->setToken($form->createToken($passport, 'main'));
}
$firewall->onKernelResponse(new ResponseEvent($kernel, $request, HttpKernel::MAIN_REQUEST, new Response()));
$request->getSession()->save();
