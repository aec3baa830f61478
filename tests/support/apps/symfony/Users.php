<?php

namespace App;

use Symfony\Component\Security\Core\User\{PasswordAuthenticatedUserInterface, UserInterface, UserProviderInterface};

/** As `make:user` writes it: the identifier is the property `username` or `email`, and `id` is the row's number. */
class User implements UserInterface, PasswordAuthenticatedUserInterface
{
    private int $id;
    private array $roles = [];
    private string $password = 'any';

    public function __construct(private string $username)
    {
        $this->id = (int) $username;
    }

    public function getUserIdentifier(): string
    {
        return $this->username;
    }

    public function getRoles(): array
    {
        return ['ROLE_USER', ...$this->roles];
    }

    public function getPassword(): string
    {
        return $this->password;
    }

    public function eraseCredentials(): void
    {
    }
}

/** Every identifier is a user, so the app needs no database. */
class Users implements UserProviderInterface
{
    public function loadUserByIdentifier(string $identifier): UserInterface
    {
        return new User($identifier);
    }

    public function refreshUser(UserInterface $user): UserInterface
    {
        return new User($user->getUserIdentifier());
    }

    public function supportsClass(string $class): bool
    {
        return $class === User::class;
    }
}
