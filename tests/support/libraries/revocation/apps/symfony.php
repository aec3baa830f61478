<?php
// A Symfony app with form_login, and Redis for sessions and cache. instances.py describes its pages and variables.
namespace App;

foreach (['Bundle/FrameworkBundle', 'Bundle/SecurityBundle', 'Component/Security/Csrf'] as $part) {
    require_once "Symfony/$part/autoload.php";
}

use Symfony\Bundle\FrameworkBundle\{FrameworkBundle, Kernel\MicroKernelTrait};
use Symfony\Bundle\SecurityBundle\{Security, SecurityBundle};
use Symfony\Component\Cache\Adapter\RedisAdapter;
use Symfony\Component\DependencyInjection\Loader\Configurator\ContainerConfigurator;
use Symfony\Component\HttpFoundation\{Request, Response};
use Symfony\Component\Routing\Loader\Configurator\RoutingConfigurator;
use Symfony\Component\Security\Core\User\{PasswordAuthenticatedUserInterface, UserInterface, UserProviderInterface};
use Symfony\Component\Security\Csrf\CsrfTokenManagerInterface;
use Symfony\Contracts\Cache\CacheInterface;

/** Symfony asks Composer which packages are only for development. Debian's come without Composer. */
class InstalledVersions {
    public static function isInstalled(): bool {
        return false;
    }
}
class_alias(InstalledVersions::class, 'Composer\InstalledVersions');

/** As `make:user` writes it: the identifier is the property `username` or `email`, and `id` is the row's number. */
class User implements UserInterface, PasswordAuthenticatedUserInterface {
    private int $id;
    private array $roles = [];
    private string $password = 'any';

    public function __construct(private string $username) {
        $this->id = (int) $username;
    }

    public function getUserIdentifier(): string {
        return $this->username;
    }

    public function getRoles(): array {
        return ['ROLE_USER', ...$this->roles];
    }

    public function getPassword(): string {
        return $this->password;
    }

    public function eraseCredentials(): void {}
}

/** Every identifier is a user, so the app needs no database. */
class Users implements UserProviderInterface {
    public function loadUserByIdentifier(string $identifier): UserInterface {
        return new User($identifier);
    }

    public function refreshUser(UserInterface $user): UserInterface {
        return new User($user->getUserIdentifier());
    }

    public function supportsClass(string $class): bool {
        return $class === User::class;
    }
}

class Pages {
    public function __construct(
        private Security $security,
        private CsrfTokenManagerInterface $tokens,
        private CacheInterface $cache,
    ) {}

    public function __invoke(string $page, Request $request): Response {
        $user = $request->query->get('user');
        switch ($page) {
            case 'sign-in':
                return new Response('_csrf_token=' . urlencode($this->tokens->getToken('authenticate')));
            case 'user':
                return new Response($this->security->getUser()?->getUserIdentifier());
            case 'sign-out':
                if ($request->query->has('everywhere')) {
                    $redis = RedisAdapter::createConnection(getenv('REDIS_URL'));
                    $redis->rawCommand('SOJOURN.REVOKE', $this->security->getUser()->getUserIdentifier());
                }
                return $this->security->logout(validateCsrfToken: false);
            case 'large':
                $request->getSession()->set('note', str_repeat('Leave it at the door. ', 100));
                break;
            case 'slow':
                $this->security->getUser();
                $request->getSession()->set('visits', $request->getSession()->get('visits', 0) + 1);
                fread(fsockopen('127.0.0.1', $request->query->getInt('gate')), 1);
                break;
            case 'failed-form':
                $request->getSession()->set('filter', $request->query->all());
                $request->getSession()->set('_security.main.target_path', $request->getRequestUri());
                break;
            case 'cache':
                $this->cache->get("order.$user", fn () => ['user_id' => $user, 'total' => 1990]);
                $this->cache->get("user.$user", fn () => new User($user));
                break;
            case 'cached':
                return new Response($this->cache->getItem("order.$user")->get()['user_id'] ?? '');
        }
        return new Response;
    }
}

class Kernel extends \Symfony\Component\HttpKernel\Kernel {
    use MicroKernelTrait;

    public function getProjectDir(): string {
        return getcwd() . '/symfony-' . getenv('PORT');
    }

    public function registerBundles(): iterable {
        return [new FrameworkBundle, new SecurityBundle];
    }

    private function configureContainer(ContainerConfigurator $container): void {
        $url = getenv('REDIS_URL');
        $container->extension('framework', [
            'secret' => 'a secret for this test',
            'session' => ['handler_id' => $url],
            'cache' => ['app' => 'cache.adapter.redis', 'default_redis_provider' => $url, 'prefix_seed' => 'shop'],
        ]);
        $form = ['login_path' => '/sign-in', 'check_path' => '/sign-in', 'enable_csrf' => true];
        $fields = ['username_parameter' => 'user', 'password_parameter' => 'password'];
        $container->extension('security', [
            'password_hashers' => [User::class => 'plaintext'],
            'providers' => ['users' => ['id' => Users::class]],
            'firewalls' => ['main' => ['lazy' => true, 'form_login' => $form + $fields, 'logout' => true]],
        ]);
        $container->services()->set(Users::class)->set(Pages::class)->autowire()->public();
    }

    private function configureRoutes(RoutingConfigurator $routes): void {
        $routes->add('page', '/{page}')->controller(Pages::class);
    }
}

$kernel = new Kernel('prod', false);
is_dir($kernel->getProjectDir()) || mkdir($kernel->getProjectDir());
$request = Request::createFromGlobals();
$kernel->terminate($request, $kernel->handle($request)->send());
