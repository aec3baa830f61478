<?php

namespace App;

use Symfony\Bundle\FrameworkBundle\{FrameworkBundle, Kernel\MicroKernelTrait};
use Symfony\Bundle\SecurityBundle\SecurityBundle;
use Symfony\Component\DependencyInjection\Loader\Configurator\ContainerConfigurator;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\Routing\Loader\Configurator\RoutingConfigurator;

require_once 'Symfony/Bundle/FrameworkBundle/autoload.php';
require_once 'Symfony/Bundle/SecurityBundle/autoload.php';
require_once 'Symfony/Component/Lock/autoload.php';
require_once 'Symfony/Component/RateLimiter/autoload.php';
require_once 'Symfony/Component/Security/Csrf/autoload.php';
require_once __DIR__ . '/../shared/shop.php';
require_once __DIR__ . '/Pages.php';
require_once __DIR__ . '/Users.php';

/** Symfony asks Composer which packages are only for development. Debian's come without Composer. */
class InstalledVersions
{
    public static function isInstalled(): bool
    {
        return false;
    }
}

class Kernel extends \Symfony\Component\HttpKernel\Kernel
{
    use MicroKernelTrait;

    public function getProjectDir(): string
    {
        return getcwd();
    }

    public function registerBundles(): iterable
    {
        return [new FrameworkBundle(), new SecurityBundle()];
    }

    private function configureContainer(ContainerConfigurator $container): void
    {
        $container->extension('framework', [
            'secret' => '%env(SESSION_SECRET)%',
            'session' => ['handler_id' => '%env(REDIS_URL)%'],
        ]);
        $form = [
            'login_path' => '/sign-in',
            'check_path' => '/sign-in',
            'enable_csrf' => true,
            'username_parameter' => 'user',
            'password_parameter' => 'password',
            'default_target_path' => '/session',
            'always_use_default_target_path' => true,
        ];
        $container->extension('security', [
            'password_hashers' => [User::class => 'plaintext'],
            'providers' => ['users' => ['id' => Users::class]],
            'firewalls' => ['main' => ['lazy' => true, 'form_login' => $form, 'logout' => true]],
        ]);
        $container->services()->set(Users::class)->set(Pages::class)->autowire()->public();
    }

    private function configureRoutes(RoutingConfigurator $routes): void
    {
        $routes->add('page', '/{page}')->controller(Pages::class);
    }
}

class_alias(InstalledVersions::class, 'Composer\InstalledVersions');
$kernel = new Kernel('prod', false);
$request = Request::createFromGlobals();
$kernel->terminate($request, $kernel->handle($request)->send());
