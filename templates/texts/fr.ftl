### French. Machine-translated from en.ftl; no native speaker has reviewed it.
### To correct a text, edit it here and open a pull request, or replace it in your own cluster: docs/users/branding.md#replace-a-text.
### Address: “vous”. Terms: se connecter (sign in), clé d’accès (passkey), validation en deux étapes (second step), application d’authentification (authenticator app), code de récupération (recovery code), jeton (token), clé d’application (key), lien d’invité (guest link), révoquer (end), associer (connect).

## What several pages share: the frame, fields and buttons.

common-password-hint = Au moins { $count } caractères. C’est surtout la longueur qui compte : choisissez quelques mots que personne d’autre n’associerait.
common-or = { $first } ou { $second }

common-skip = Aller au contenu
common-menu-of = Menu de { $name }
common-menu-main = Principal
common-menu-home = Accueil
common-menu-apps = Applications
common-menu-account = Compte
common-menu-admin = Administration
common-menu-sign-out = Se déconnecter
common-privacy = Confidentialité
common-terms = Conditions
common-maker = Sojourn
common-get-help = Obtenir de l’aide
common-optional = facultatif
common-show-password = Afficher le mot de passe
common-first-name = Prénom
common-last-name = Nom
common-username = Nom d’utilisateur
common-username-hint = Les services l’affichent, et il vous permet de vous connecter. Jusqu’à 20 lettres, chiffres, points, - et _.
common-code = Code
common-continue-with = Continuer avec { $provider }
common-copied = Copié
common-copy = Copier
common-copy-all = Tout copier
common-no-passkey = { $create ->
    [true] Aucune clé d’accès n’a été ajoutée. Réessayez ou utilisez une autre méthode.
   *[false] Aucune clé d’accès n’a été utilisée. Réessayez ou utilisez une autre méthode.
}
common-action = Action
common-session = Session
common-session-expires = Expire dans
common-session-seconds = { $count ->
    [one] seconde
   *[other] secondes
}
common-session-time-left = Temps restant
common-session-ends = { $fixed ->
    [true] La session prend fin dans { $duration }, même si vous l’utilisez.
   *[false] La session prend fin dans { $duration } si vous ne l’utilisez pas.
}
common-device = { $browser } sur { $system }
common-device-unknown = Navigateur inconnu
common-session-times = Session ouverte le { $begun }. Elle expire { $ends }.
common-session-end = Révoquer la session de { $device } à l’adresse { $address }
common-end = Révoquer

## Signing in and out.

signin-title = Se connecter
signin-to-service = pour accéder à <strong>{ $service }</strong>
signin-email = Adresse e-mail
signin-email-or-username = Adresse e-mail ou nom d’utilisateur
signin-password = Mot de passe
signin-remember = Garder ma session ouverte sur cet appareil
signin-with-passkey = Se connecter avec une clé d’accès
signin-forgot = Problème de connexion ?
signin-ask-admin = Problème de connexion ? Un administrateur peut vous donner un lien pour définir un nouveau mot de passe.
signin-new-here = Pas encore de compte ? <signup>S’inscrire</signup>
signin-back = Retour à la connexion
signin-no-match = { $has_usernames ->
    [true] Le nom d’utilisateur et le mot de passe ne correspondent pas. Vérifiez-les ou définissez un nouveau mot de passe.
   *[false] L’adresse e-mail et le mot de passe ne correspondent pas. Vérifiez-les ou définissez un nouveau mot de passe.
}
signin-passkey-refused = Cette clé d’accès n’a pas été acceptée. Elle a peut-être été supprimée de votre compte. Réessayez ou connectez-vous avec votre mot de passe.
signin-directory-down = L’annuaire de votre organisation est injoignable pour le moment. Si votre compte en provient, réessayez plus tard.
signin-directory-password-expired = Ce mot de passe a expiré ou est temporaire. Modifiez-le dans l’annuaire de votre organisation ou contactez votre assistance. Connectez-vous ensuite avec le nouveau.
signin-directory-restricted = Votre organisation n’autorise la connexion à ce compte qu’à certaines heures ou sur certains ordinateurs. Contactez votre assistance.
signin-passkey-unconfirmed = Cette clé d’accès n’est pas encore confirmée. Connectez-vous d’une autre façon, puis ouvrez le lien de l’e-mail reçu à son sujet.
signin-provider-unproved = { $provider } ne confirme pas votre adresse e-mail.
signin-connect-provider = { $can_sign_up ->
    [true] Connectez-vous ou inscrivez-vous ici une fois pour associer votre compte { $provider } { $account }.
   *[false] Connectez-vous ici une fois pour associer votre compte { $provider } { $account }.
}
signin-notice-password-set = Votre mot de passe est défini. Utilisez-le pour vous connecter.
signin-notice-second-step = Votre mot de passe est défini. Connectez-vous avec ce mot de passe, puis utilisez votre clé d’accès, votre application ou un code de récupération.
signin-notice-account-created = Votre compte a été créé. Vous pouvez maintenant vous connecter.
signin-notice-expired = La connexion a pris trop de temps. Veuillez recommencer.
signin-notice-link-shortened = Votre lien est trop long pour être conservé. Rouvrez-le après la connexion.
signin-for-link = Connectez-vous pour continuer avec le lien de votre e-mail.
signin-for-new-email = Pour confirmer votre nouvelle adresse e-mail, connectez-vous avec l’ancienne. La nouvelle ne fonctionnera qu’ensuite.
signin-cookies-blocked = La connexion a échoué, car votre navigateur n’a pas conservé le cookie. Autorisez les cookies pour ce site, ouvrez-le à l’adresse { $url } et reconnectez-vous.
signin-cookie-domain-refused = La connexion a échoué, car votre navigateur a refusé le cookie de { $domain }. Connectez-vous à l’adresse { $url }. Si vous y êtes déjà, prévenez les responsables de ce site : les navigateurs n’acceptent pas leur paramètre sessions.domain.

signout-title = Se déconnecter
signout-question = Se déconnecter ?
signout-asked-by = { $app } a demandé votre déconnexion.
signout-as = Vous utilisez le compte { $email }. La déconnexion met aussi fin à votre session dans les services qui la partagent.
signout-guest = La session de ce navigateur prendra fin.
signout-stay = Garder ma session
signout-cancel = Annuler

## Signing up, forgotten passwords, and the pages that links in mails open.

signup-title = S’inscrire
signup-have-account = Vous avez déjà un compte ? <signin>Se connecter</signin>
signup-needs-approval = Un administrateur doit approuver votre nouveau compte avant que vous puissiez l’utiliser.
signup-enter-address = Saisissez votre adresse. Nous vous enverrons un e-mail pour créer votre compte.
signup-closed-title = Les inscriptions sont fermées
signup-closed-why = Ici, seul un administrateur peut créer des comptes. Contactez-le si vous avez besoin d’un compte.
signup-closed-home = Aller à l’accueil
signup-create-title = Créez votre compte
signup-invited-title = Invitation à rejoindre { $name }
signup-link-sent = Pour continuer, ouvrez le lien que nous avons envoyé à cette adresse.
signup-for = pour <strong>{ $email }</strong>
signup-create = Créer le compte
signup-with-passkey = Utiliser une clé d’accès au lieu d’un mot de passe
signup-first-name-missing = Veuillez remplir tous les champs.

waiting-title = En attente d’approbation
waiting-for-service = Votre compte { $email } est prêt. Un administrateur de { $name } doit l’approuver avant que vous puissiez ouvrir { $service }.
waiting-for-apps = Votre compte { $email } est prêt. Un administrateur de { $name } doit l’approuver avant que vous puissiez ouvrir les applications.
waiting-mail = Vous recevrez un e-mail quand ce sera fait.
waiting-support = Pour toute question : <support>{ $label }</support>
waiting-check = Vérifier à nouveau
waiting-account = Votre compte

enter-title = Encore une étape
enter-needs-factor = Cette page nécessite une clé d’accès ou un code d’une application d’authentification.
enter-needs-factor-for = Cette page de { $service } nécessite une clé d’accès ou un code d’une application d’authentification.
enter-add-factor = Votre compte { $email } n’a encore ni clé d’accès ni application. Ajoutez-en une, puis continuez.
enter-unconfirmed = Vous en avez ajouté une, mais ne l’avez pas encore confirmée. Ouvrez le lien de l’e-mail que nous avons envoyé à { $email }.
enter-bad-link = Ce lien contient une valeur non valide pour { $name }. Rouvrez la page souhaitée.
enter-to-security = Voir vos méthodes de connexion

ask-verify-title = Confirmez votre adresse
ask-verify-why = Nous vous enverrons un e-mail pour vérifier que cette adresse est bien la vôtre.
ask-recover-why = Vous avez oublié votre mot de passe ? Nous vous enverrons un e-mail pour en définir un nouveau.
ask-recover-no-mail = Un administrateur peut vous donner un lien pour définir un nouveau mot de passe, même si vous avez perdu votre clé d’accès ou votre téléphone.
ask-no-mail = Un administrateur peut le faire pour vous.
ask-send = Envoyer l’e-mail

code-title = Consultez vos e-mails
code-sent = { $purpose ->
    [sign_up] Nous avons envoyé un e-mail à <strong>{ $email }</strong> pour créer votre compte.
    [recover] Nous avons envoyé un e-mail à <strong>{ $email }</strong> pour définir un nouveau mot de passe.
    [change_email] Nous avons envoyé un e-mail à <strong>{ $email }</strong> pour en faire votre adresse.
    [confirm_factor] Nous avons envoyé un e-mail à <strong>{ $email }</strong> pour confirmer votre nouvelle clé d’accès ou application.
   *[verify_email] Nous avons envoyé un e-mail à <strong>{ $email }</strong> pour confirmer votre identité.
}
code-sent-by-username = Si un compte a pour nom d’utilisateur <strong>{ $name }</strong>, nous avons envoyé un e-mail à son adresse pour définir un nouveau mot de passe.
code-label = Code reçu par e-mail
code-instead-of-link = Ou saisissez le code qu’il contient
code-hint = { $digits } chiffres. Si l’e-mail ne contient pas de code, ouvrez son lien.
code-continue = Continuer
code-open-link = Ouvrez le lien qu’il contient pour continuer.
code-delay = Cela peut prendre quelques minutes. Vérifiez aussi le courrier indésirable.
code-send-again = Renvoyer l’e-mail
code-wrong-address = Mauvaise adresse ? <again>La saisir à nouveau</again>
code-wrong-username = Mauvais nom d’utilisateur ? <again>Le saisir à nouveau</again>
code-not-now = Pas maintenant
code-malformed = Saisissez les { $digits } chiffres reçus par e-mail.
code-wrong = Ce code est incorrect. Utilisez celui de l’e-mail le plus récent, ou ouvrez son lien.
code-expired = Ce code ne fonctionne plus : il est valable dix minutes, et seulement dans le navigateur qui l’a demandé. Ouvrez le lien de l’e-mail ou demandez-en un nouveau.
code-used-up = Ce code a été essayé trop de fois. Ouvrez le lien de l’e-mail ou demandez-en un nouveau.
code-links-only = Trop de codes incorrects ont été saisis. Ouvrez plutôt le lien de l’e-mail.
code-unknown = Ce navigateur n’attend pas de code. Si vous avez demandé un e-mail, ouvrez le lien qu’il contient.
code-done-title = Cette étape est terminée
code-done = Le lien ou le code de l’e-mail envoyé à <strong>{ $email }</strong> a été utilisé.
code-done-sign-in = Pour continuer dans ce navigateur, connectez-vous.

link-confirm-title = { $purpose ->
    [change_email] Modifiez votre adresse
   *[verify_email] Confirmez votre adresse
}
link-confirm-why = { $purpose ->
    [change_email] Vous vous connecterez désormais avec cette adresse.
   *[verify_email] Cette adresse vous appartient. Si vous êtes en train de modifier votre compte, cela confirme aussi votre identité. Si vous n’avez pas demandé cet e-mail, quittez cette page : quelqu’un d’autre a peut-être utilisé ce navigateur.
}
link-confirm-button = { $purpose ->
    [change_email] Modifier l’adresse
   *[verify_email] Confirmer l’adresse
}
link-invalid-title = Ce lien ne fonctionne pas
link-invalid-factor = Il a déjà été utilisé, ou la clé d’accès ou l’application qu’il confirme a été supprimée ou remplacée.
link-invalid-factor-next = Votre page Sécurité indique les méthodes dont vous disposez.
link-invalid-security = Ouvrir la page Sécurité
link-invalid-why = Il a déjà été utilisé ou a expiré. Un lien plus récent l’a peut-être remplacé.
link-invalid-ask-again = Demandez-en un nouveau. Si vous avez déjà utilisé celui-ci, connectez-vous plutôt.
link-invalid-next = Si vous avez un compte, connectez-vous : tout est peut-être déjà fait. Pour obtenir un autre lien, refaites l’étape qui vous a permis de recevoir celui-ci, ou adressez-vous à la personne qui vous a envoyé l’invitation.
link-invalid-new = Obtenir un nouveau lien
link-other-title = Ce lien est destiné à un autre compte
link-other-as = Vous utilisez le compte <strong>{ $email }</strong>.
link-other-next = Déconnectez-vous, puis connectez-vous au compte auquel ce lien est destiné. Le lien reste valable.

link-password-title = Définir un mot de passe
link-password-effect = { $has_second_factor ->
    [true] Ce lien ne fonctionne qu’une fois. Il révoque toutes les autres sessions et tous les jetons de ce compte. Connectez-vous ensuite avec le nouveau mot de passe, puis utilisez votre clé d’accès, votre application ou un code de récupération.
   *[false] Ce lien ne fonctionne qu’une fois. Il révoque toutes les autres sessions et tous les jetons de ce compte. Votre session s’ouvrira ensuite ici.
}
link-password-button = Définir le mot de passe
link-admin-title = Créer le premier administrateur
link-admin-why = Il n’y a pas encore d’administrateur. Ce compte sera le premier.
link-admin-has-account = Si vous avez déjà un compte, saisissez son adresse et son mot de passe.
link-admin-once = Ce lien ne fonctionne qu’une fois, et seulement tant qu’il n’y a pas d’administrateur.
link-admin-own-password = Mot de passe de votre compte
link-admin-become = Devenir admin
link-admin-create = Créer le compte admin
link-admin-other-password = Un compte existe déjà à cette adresse, avec un autre mot de passe.

recover-title = Définir un nouveau mot de passe
recover-first-title = Choisissez votre mot de passe
recover-welcome = Bienvenue sur { $name }
recover-first-for = Choisissez un mot de passe pour <strong>{ $email }</strong>
recover-effect = { $keeps_factor ->
    [true] Cela met fin à toutes les autres sessions et supprime les jetons d’accès, les clés d’accès et les applications d’authentification, sauf celle que vous utilisez ici. Vous pourrez les ajouter à nouveau ensuite. Certaines applications peuvent toutefois garder votre session ouverte.
   *[false] Cela met fin à toutes les autres sessions et supprime les jetons d’accès, les clés d’accès et les applications d’authentification. Vous pourrez les ajouter à nouveau ensuite. Certaines applications peuvent toutefois garder votre session ouverte.
}
recover-codes-kept = Vos codes de récupération restent valables, sauf si vous en utilisez un ici. Dans ce cas, toutes vos clés d’accès, votre application et les codes restants sont supprimés, et la validation en deux étapes est désactivée.
recover-codes-removed = Cela supprime aussi vos codes de récupération.
recover-new-password = Nouveau mot de passe
recover-code = Code
recover-code-hint = Celui de votre application d’authentification, ou l’un de vos codes de récupération.
recover-button = Définir le mot de passe
recover-with-passkey = Définir le mot de passe avec votre clé d’accès
recover-use-code = Utiliser plutôt un code
recover-use-passkey = Utiliser une clé d’accès au lieu d’un code
recover-lost-all = Vous avez perdu votre appareil et vos codes ? Un administrateur peut réinitialiser la validation en deux étapes.

## The second step of a sign-in, and confirming that it is you.

passkey-use = Utiliser votre clé d’accès
passkey-needs-script = Les clés d’accès nécessitent JavaScript, qui est désactivé dans ce navigateur.
passkey-known = Cet appareil a déjà une clé d’accès pour vous.
factor-not-now = Pas maintenant

second-step-service = pour accéder à <strong>{ $service }</strong>
second-step-app-code = Code de votre application d’authentification
second-step-recovery-code = Code de récupération
second-step-recovery-hint = Vous avez enregistré ces codes en configurant la validation en deux étapes. Chacun ne fonctionne qu’une fois.
second-step-passkey = Ce compte a une clé d’accès. Votre appareil vous demandera votre empreinte digitale, votre visage ou son code PIN.
second-step-use-app = Utiliser plutôt l’application d’authentification
second-step-no-codes = Vous n’avez plus de codes ? Un administrateur peut réinitialiser la validation en deux étapes.
second-step-lost = Appareil perdu ? <recovery>Utiliser un code de récupération</recovery>
second-step-lost-without-codes = Appareil perdu ? Un administrateur peut réinitialiser la validation en deux étapes.
second-step-wrong-passkey = Cette clé d’accès n’a pas été acceptée. Réessayez ou utilisez une autre méthode.
second-step-wrong-app-code = Ce code est incorrect ou a déjà été utilisé. L’application en affiche un nouveau toutes les 30 secondes.
second-step-wrong-recovery-code = Ce code de récupération est incorrect ou a déjà été utilisé. Chacun ne fonctionne qu’une fois.

confirm-title = Confirmez votre identité
confirm-to-continue = Confirmez votre identité pour continuer
confirm-to-continue-to = Confirmez votre identité pour accéder à { $service }
confirm-to-change-email = Confirmez votre identité pour modifier votre adresse e-mail
confirm-to-set-password = Confirmez votre identité pour définir un nouveau mot de passe
confirm-to-delete-account = Confirmez votre identité pour supprimer votre compte
confirm-to-add-app = Confirmez votre identité pour ajouter une application d’authentification
confirm-to-add-passkey = Confirmez votre identité pour ajouter une clé d’accès
confirm-to-remove-app = Confirmez votre identité pour supprimer votre application d’authentification
confirm-to-remove-passkey = Confirmez votre identité pour supprimer la clé d’accès « { $name } »
confirm-to-remove-lost = Confirmez votre identité pour supprimer ce que vous avez perdu
confirm-to-make-codes = Confirmez votre identité pour créer de nouveaux codes de récupération
confirm-to-choose-second-step = { $demanded ->
    [true] Confirmez votre identité pour activer la validation en deux étapes
   *[false] Confirmez votre identité pour désactiver la validation en deux étapes
}
confirm-to-connect = Confirmez votre identité pour associer un compte externe
confirm-to-disconnect = Confirmez votre identité pour dissocier votre compte { $provider }
confirm-to-make-token = Confirmez votre identité pour créer un jeton
confirm-to-make-key = Confirmez votre identité pour créer une clé d’application
confirm-to-make-guest-link = Confirmez votre identité pour créer un lien d’invité
confirm-to-end-key = Confirmez votre identité pour révoquer la clé d’application « { $name } »
confirm-to-end-guest-link = Confirmez votre identité pour révoquer le lien d’invité « { $name } »
confirm-to-end-token = Confirmez votre identité pour révoquer le jeton « { $name } »
confirm-to-invite = Confirmez votre identité pour inviter quelqu’un
confirm-to-withdraw = Confirmez votre identité pour annuler une invitation
confirm-to-change-group = Confirmez votre identité pour modifier le groupe
confirm-to-change-app = Confirmez votre identité pour modifier l’application
confirm-to-change-access = Confirmez votre identité pour modifier les règles d’accès
confirm-to-change-settings = Confirmez votre identité pour modifier les paramètres
confirm-to-approve = Confirmez votre identité pour approuver { $email }
confirm-to-disable = Confirmez votre identité pour désactiver { $email }
confirm-to-enable = Confirmez votre identité pour activer { $email }
confirm-to-make-admin = Confirmez votre identité pour donner le rôle d’administrateur à { $email }
confirm-to-remove-admin = Confirmez votre identité pour retirer le rôle d’administrateur à { $email }
confirm-to-reset-factors = Confirmez votre identité pour supprimer les clés d’accès, l’application et les codes de { $email }
confirm-to-sign-out-user = Confirmez votre identité pour déconnecter { $email }
confirm-to-recover-user = Confirmez votre identité pour permettre à { $email } de définir un nouveau mot de passe
confirm-to-delete-user = Confirmez votre identité pour supprimer { $email }
confirm-to-set-groups = Confirmez votre identité pour modifier les groupes de { $email }
confirm-to-change-user = Confirmez votre identité pour modifier le compte de { $email }
confirm-why = Cela protège { $email } si une autre personne utilise votre navigateur.
confirm-code = Code de votre application d’authentification ou code de récupération
confirm-password = Mot de passe
confirm-continue = Continuer
confirm-with-provider = Continuer avec { $provider }
confirm-by-mail = Vous pouvez aussi confirmer avec un lien envoyé par e-mail à { $email }.
confirm-send-mail = Envoyer l’e-mail
confirm-use-code = Confirmer avec le code
confirm-mailed = Nous avons envoyé un e-mail à { $email }. Ouvrez son lien dans ce navigateur, puis continuez ici.
confirm-no-password = Ce compte n’a pas encore de mot de passe. Définissez-en un grâce à un lien fourni par un administrateur, puis utilisez-le pour confirmer votre identité.
confirm-no-password-command = Sur le serveur, cette commande affiche le lien : <code>{ $command }</code>
confirm-wrong-password = Ce n’est pas votre mot de passe.
confirm-wrong-code = Ce code est incorrect ou a déjà été utilisé.
confirm-wrong-passkey = Cette clé d’accès n’a pas été acceptée.

confirm-factor-title = { $step ->
    [true] Activer la validation en deux étapes
   *[false] Confirmez votre clé d’accès
}
confirm-factor-explained = { $step ->
    [true] Désormais, la connexion nécessitera aussi la clé d’accès ou l’application que vous venez d’ajouter. Si vous n’en avez pas ajouté, quelqu’un d’autre connaît votre mot de passe : quittez cette page et modifiez-le.
   *[false] Elle comptera alors pour deux facteurs et sera conservée si vous modifiez votre mot de passe. Si vous n’en avez pas ajouté, quelqu’un d’autre connaît votre mot de passe : quittez cette page et modifiez-le.
}
confirm-factor-code = Code de votre nouvelle application ou nouveau code de récupération
confirm-factor-code-hint = Chaque code ne fonctionne qu’une fois. Si votre application affiche encore celui que vous avez saisi, attendez le suivant.
confirm-factor-submit = Confirmer
confirm-factor-with-passkey = Confirmer avec la nouvelle clé d’accès

## Passwords, passkeys, authenticator apps and recovery codes of an account.

offer-title = Connectez-vous plus vite la prochaine fois
offer-explained = Avec une clé d’accès, vous vous connectez grâce à votre empreinte digitale, à votre visage ou au code PIN de cet appareil. Votre mot de passe reste valable.
offer-accept = Créer une clé d’accès
offer-effects = Ne la créez que sur un appareil qui vous appartient. Sa création vous déconnecte une fois de vos autres appareils.
offer-confirm = Ouvrez ensuite le lien que nous vous enverrons par e-mail. D’ici là, la clé d’accès n’est pas confirmée, et un nouveau mot de passe la supprime.
offer-decline = Non merci, continuer
offer-decline-to = Non merci, continuer vers { $service }

lost-title = Avez-vous perdu votre appareil ?
lost-codes-left = { $count ->
    [0] Vous avez utilisé votre dernier code de récupération pour vous connecter.
    [one] Vous avez utilisé un code de récupération pour vous connecter. Il reste 1 code.
   *[other] Vous avez utilisé un code de récupération pour vous connecter. Il reste { $count } codes.
}
lost-choose = Choisissez ce que vous avez perdu, pour que personne d’autre ne puisse s’en servir.
lost-device = { $kind ->
    [passkey] Clé d’accès <strong>{ $name }</strong>, ajoutée le { $added }
   *[totp] <strong>Application d’authentification</strong>, ajoutée le { $added }
}
lost-replace = Remplacer par une nouvelle clé d’accès
lost-remove = Supprimer seulement
lost-remove-hint = { $required ->
    [true] Il doit rester une clé d’accès ou une application. Vous pouvez aussi <app>configurer une nouvelle application d’authentification</app>.
   *[false] Si vous supprimez votre dernière clé d’accès ou application sans la remplacer, la validation en deux étapes sera désactivée. Vous pouvez aussi <app>configurer une nouvelle application d’authentification</app>.
}
lost-nothing-chosen = Choisissez d’abord ce que vous avez perdu.
lost-nothing = Je n’ai rien perdu, continuer
lost-nothing-to = Je n’ai rien perdu, continuer vers { $service }

security-title = Sécurité
security-continue-to = Continuer vers { $service }
security-did-password = Votre mot de passe a été modifié, et vos autres sessions ont pris fin.
security-did-disconnected = Votre mot de passe a été modifié, et vos autres sessions ont pris fin. Vos comptes externes ont été dissociés : associez-les à nouveau si vous les utilisez pour vous connecter. Les groupes qui en proviennent seront rétablis à votre prochaine connexion avec ces comptes.
security-did-added = Vous pouvez désormais vous connecter avec cette méthode. Vos autres sessions ont pris fin.
security-did-removed = Cette méthode a été supprimée, et vos autres sessions ont pris fin.
security-did-chosen = Votre choix a été enregistré, et vos autres sessions ont pris fin.
security-did-mail = Nous vous avons envoyé un e-mail. Ouvrez son lien pour terminer.
security-did-confirmed = Cette méthode est confirmée et désormais prise en compte.
security-did-confirm-nothing = Il n’y a rien à confirmer : ce que vous aviez ajouté a été supprimé.
security-did-shown = Ces codes n’ont été affichés qu’une fois. Créez-en de nouveaux si vous ne les avez pas enregistrés.
security-did-proved = Merci. Saisissez maintenant le nouveau mot de passe.
security-did-recovered = Votre mot de passe est défini. Vos clés d’accès, votre application et vos codes de récupération ont été supprimés, la validation en deux étapes est donc désactivée. Ajoutez à nouveau une clé d’accès ou une application.
security-did-expired = Cela a pris trop de temps. Veuillez recommencer.
security-factor-required = { $name } exige une deuxième méthode pour confirmer votre identité. Ajoutez une clé d’accès ou une application d’authentification pour continuer.
security-mail-title = Il reste une étape
security-mail-passkey = Votre nouvelle clé d’accès permet déjà de vous connecter. Pour la conserver si votre mot de passe change et l’utiliser pour la validation en deux étapes, ouvrez le lien de l’e-mail envoyé à { $email }.
security-mail-second-step = Ouvrez le lien de l’e-mail que nous avons envoyé à { $email }. Ce que vous avez ajouté sera alors pris en compte, et votre mot de passe seul ne suffira plus.
security-mail-again = Renvoyer l’e-mail
security-mail-missing = Si vous ne recevez pas d’e-mail, demandez à un administrateur un lien pour définir un nouveau mot de passe. Ce que vous ajouterez juste après sera pris en compte immédiatement.
security-next-title = Votre prochaine connexion
security-next-plain = { $password ->
    [true] Votre mot de passe suffit.
   *[false] Vous n’avez ni mot de passe ni clé d’accès. Ajoutez l’un ou l’autre pour pouvoir toujours vous connecter ici.
}
security-next-passkey = { $password ->
    [true] Utilisez une clé d’accès ou votre mot de passe. L’un des deux suffit.
   *[false] Utilisez une clé d’accès. Vos autres méthodes de connexion fonctionnent sans elle.
}
security-next-demanded-passkey = { $app ->
    [true] Une clé d’accès suffit. Après votre mot de passe, il vous faut aussi une clé d’accès ou un code de votre application.
   *[false] Une clé d’accès suffit, mais pas votre mot de passe seul : sur un appareil sans clé d’accès, il vous faut aussi un code de récupération.
}
security-next-demanded-app = Après votre mot de passe, il vous faut un code de votre application d’authentification.
security-step-on = Validation en deux étapes activée
security-step-off = Validation en deux étapes désactivée
security-step-explained = Avec la validation en deux étapes, une personne qui découvre votre mot de passe ne peut pas pour autant se connecter. Il vous faut alors une clé d’accès ou un code de récupération sur chaque appareil.
security-step-demand = Activer la validation en deux étapes
security-step-end = Désactiver la validation en deux étapes
security-step-end-question = Votre mot de passe suffira alors pour se connecter, à vous comme à toute personne qui le connaît. Toutes vos autres sessions prendront fin.
security-step-end-yes = Oui, désactiver
security-step-by-policy = { $name } exige la validation en deux étapes.
security-step-impossible = Pour la validation en deux étapes après le mot de passe, ajoutez et confirmez une clé d’accès ou une application d’authentification.
security-added = Ajoutée le { $added }
security-added-used = Ajoutée le { $added }, dernière utilisation le { $used }
security-unconfirmed = Non confirmée
security-remove = Supprimer
security-remove-yes = Oui, supprimer
security-passkeys-title = Clés d’accès
security-passkeys-explained = Connectez-vous avec votre empreinte digitale, votre visage ou le code PIN de votre appareil. Une clé d’accès remplace le mot de passe et le code. Elle est impossible à deviner, et les fausses pages ne peuvent pas la voler.
security-passkey-add = Ajouter une clé d’accès
security-passkey-required = Elle est obligatoire ici. Pour la supprimer, ajoutez d’abord une autre clé d’accès ou une application.
security-passkey-remove-question = Vous ne pourrez plus vous connecter avec cette clé d’accès. Toutes vos autres sessions prendront fin.
security-app-title = Application d’authentification
security-app-explained = Une application sur votre téléphone affiche un nouveau code toutes les 30 secondes. Vous le saisissez après votre mot de passe.
security-app-add = Ajouter une application d’authentification
security-app-move = Changer d’application
security-app-required = Elle est obligatoire ici. Pour la supprimer, ajoutez d’abord une clé d’accès.
security-app-remove-question = Vous ne pourrez plus vous connecter avec les codes de cette application. Toutes vos autres sessions prendront fin.
security-codes-title = Codes de récupération
security-codes-explained = Si vous perdez votre appareil, chacun de ces codes le remplace une fois lors de la validation en deux étapes.
security-codes-few = Il ne vous reste que quelques codes. Créez-en de nouveaux avant d’en avoir besoin.
security-codes-none = Vous n’avez aucun code. Créez-en avant d’en avoir besoin.
security-codes-left = Codes restants : { $count }, créés le { $made }
security-codes-new = Créer de nouveaux codes
security-codes-new-question = Vos codes actuels ne fonctionneront plus.
security-codes-new-yes = Oui, créer de nouveaux codes
security-providers-title = Comptes externes
security-providers-explained = Connectez-vous avec un compte que vous avez déjà.
security-connected = Associé le { $connected }
security-connected-used = Associé le { $connected }, dernière utilisation le { $used }
security-provider-connect = Associer { $provider }
security-provider-remove-question = { $waiting ->
    [true] Vous ne pourrez plus vous connecter avec ce compte { $provider }. Toutes vos autres sessions prendront fin, et les méthodes de connexion que vous n’avez pas encore confirmées par e-mail seront supprimées.
   *[false] Vous ne pourrez plus vous connecter avec ce compte { $provider }. Toutes vos autres sessions prendront fin.
}
security-password-title = Mot de passe
security-password-explained = { $password ->
    [true] Un nouveau mot de passe met fin à toutes vos autres sessions.
   *[false] Vous vous connectez sans mot de passe. Si vous en définissez un, toutes vos autres sessions prendront fin.
}
security-password-disconnects = Cela dissocie aussi vos comptes externes. Vous pourrez les associer à nouveau ensuite. Les groupes qui en proviennent seront rétablis à votre prochaine connexion avec ces comptes.
security-password-removes = Cela supprime aussi les méthodes de connexion que vous n’avez pas encore confirmées par e-mail.
security-password-keeps = Vos autres clés d’accès sont conservées : supprimez celles que vous ne reconnaissez pas.
security-password-current = Mot de passe actuel
security-password-in-directory = Votre mot de passe est celui de l’annuaire de votre organisation. Modifiez-le dans cet annuaire.
security-password-new = Nouveau mot de passe
security-password-change = Modifier le mot de passe
security-password-set = Définir le mot de passe
security-password-end-tokens = { $count ->
    [one] Révoquer aussi mon jeton, ma clé d’application ou mon lien d’invité : quiconque l’utilise perdra l’accès
   *[other] Révoquer aussi mes { $count } jetons, clés d’application et liens d’invité : quiconque les utilise perdra l’accès
}
security-wrong-password = Ce n’est pas votre mot de passe actuel.

new-passkey-explained = Votre appareil vous demandera votre empreinte digitale, votre visage ou son code PIN. Aucune de ces données ne quitte l’appareil.
new-passkey-next-time = { $compulsory ->
    [true] La prochaine fois, vous vous connecterez avec la clé d’accès. Un mot de passe seul ne suffit pas.
   *[false] La prochaine fois, vous vous connecterez avec la clé d’accès. Sur les autres appareils, vous vous connecterez comme avant.
}
new-passkey-name = Nom
new-passkey-name-hint = Pour distinguer vos clés d’accès, par exemple : téléphone
new-passkey-submit = Créer la clé d’accès
new-passkey-unsupported = Si aucun bouton ne s’affiche, ce navigateur ne prend pas en charge les clés d’accès. <app>Ajouter plutôt une application d’authentification</app>

new-app-next-time = Il vous faudra ensuite un code de cette application après votre mot de passe.
new-app-replaces = Elle remplace votre application actuelle, dont les codes ne fonctionneront plus.
new-app-scan = Scannez ce code avec une application d’authentification. De nombreux gestionnaires de mots de passe conviennent aussi.
new-app-qr = Code QR pour votre application d’authentification
new-app-here = L’application est sur cet appareil ? <open>Ouvrez-la ici</open> ou saisissez cette clé :
new-app-wait = Attendez que votre application affiche le code suivant. Si elle n’en affiche aucun pour ce site, <again>recommencez</again>.
new-app-code = Code actuellement affiché dans l’application
new-app-submit = Ajouter l’application

recovery-codes-title = Vos codes de récupération
recovery-codes-explained = Ils remplacent un appareil perdu lors de la validation en deux étapes. Chacun ne fonctionne qu’une fois. <strong>Ils ne seront plus affichés ensuite.</strong>
recovery-codes-owner = { $name }, { $email }
recovery-codes-save = Enregistrez-les dans votre gestionnaire de mots de passe ou imprimez cette page.
recovery-codes-wait = Il reste une étape : ouvrez le lien de l’e-mail que nous avons envoyé à { $email }.
recovery-codes-saved = Je les ai enregistrés

## The other pages of one's own account.

account-title = Votre compte

account-tab-profile = Profil
account-tab-security = Sécurité
account-tab-sessions = Sessions
account-tab-apps = Applications
account-tab-tokens = Jetons

account-home-welcome-name = Bienvenue, { $name }
account-home-welcome = Bienvenue
account-home-lead = Votre session est ouverte sur tous les serveurs qui la partagent.
account-home-waits = Votre compte est en attente d’approbation. Vous pourrez ouvrir les services protégés par cette connexion dès qu’un administrateur l’aura approuvé.
account-home-name = Nom
account-home-email = E-mail
account-home-to-demo = Voir la démo

account-profile-waits = Votre compte est en attente d’approbation. Vous pouvez utiliser cette page. Vous pourrez ouvrir les services protégés par cette connexion dès qu’un administrateur aura approuvé votre compte.
account-profile-name = Nom
account-profile-unsaved = Vous avez dû vous reconnecter, votre nom n’est donc pas encore enregistré. Vérifiez-le, puis enregistrez-le.
account-profile-save-names = Enregistrer le nom
account-profile-details = Informations
account-profile-username-hint = Il vous permet de vous connecter.
account-profile-fixed = Un administrateur peut modifier cette information.
account-profile-in-directory = Votre nom et votre adresse e-mail proviennent de l’annuaire de votre organisation. Modifiez-les dans cet annuaire.
account-profile-save-details = Enregistrer les informations

account-email = Adresse e-mail
account-email-confirmed = Confirmée
account-email-unconfirmed = Non confirmée
account-email-confirm = Cette adresse n’est pas encore confirmée, les services ne la voient donc pas. <send>Envoyer un e-mail de confirmation</send>
account-email-admin-confirms = Les services verront votre adresse dès qu’un administrateur aura confirmé qu’elle vous appartient.
account-email-hint = { $mail ->
    [true] Elle vous sert à vous connecter. Si vous en changez, nous vous enverrons un lien par e-mail pour confirmer la nouvelle.
   *[false] Elle vous sert à vous connecter.
}
account-email-change = Modifier l’adresse

account-data = Vos données
account-data-hint = Vous êtes membre depuis le { $date }. Le fichier contient les données de votre compte, mais pas le journal de votre activité. Les services conservent leurs propres données.
account-data-download = Télécharger vos données

account-delete = Supprimer le compte
account-delete-question = Votre compte sera supprimé, et toutes vos sessions et tous vos jetons seront révoqués. Cette action est irréversible.
account-delete-which = Vous allez supprimer le compte { $email }.
account-delete-yes = Oui, supprimer mon compte

account-deleted = Votre compte a été supprimé
account-deleted-lead = Vos sessions ont pris fin partout. Certaines applications peuvent toutefois garder votre session ouverte. Les services que vous avez utilisés peuvent conserver leurs propres données : demandez-leur de les supprimer.
account-deleted-to-start = Aller à l’accueil

account-connect-title = Associer un compte
account-connect-question = Associer votre compte { $provider } ?
account-connect-effect = Il vous permettra désormais de vous connecter au compte { $email }. Vos autres sessions prendront fin. Ne continuez que si ce compte { $provider } vous appartient.
account-connect = Associer
account-connect-not-now = Pas maintenant

account-sessions = Vos sessions ouvertes
account-sessions-hint = Révoquez toute session que vous ne reconnaissez pas, puis <change>modifiez votre mot de passe</change>.
account-sessions-short-for-roles = Les comptes ayant un rôle, comme celui-ci, ont toujours ici une session courte, même avec « Garder ma session ouverte sur cet appareil ».
account-sessions-current = Cette session
account-sessions-end-others = Révoquer toutes les autres
account-sessions-end-question = Cela vous déconnecte partout, sauf ici. Certaines applications peuvent toutefois garder votre session ouverte.
account-sessions-end-yes = Oui, les révoquer

account-apps-title = Applications associées
account-apps = Applications qui vous connaissent
account-apps-none = Aucune application associée
account-apps-hint = Vous avez utilisé ce compte pour vous connecter à ces applications. Si vous révoquez l’accès d’une application, elle peut maintenir votre connexion jusqu’à la fin de sa propre session. Vous pouvez vous y reconnecter à tout moment.
account-apps-current = Cette session
account-apps-since = { $offline ->
    [true] Depuis le { $date }, même après votre déconnexion
   *[false] Depuis le { $date }
}
account-apps-receives = Reçoit
account-apps-end = Révoquer l’accès de { $app }
account-apps-none-hint = Les applications auxquelles vous vous connectez avec ce compte apparaîtront ici.

account-tokens = Vos jetons
account-tokens-none = Aucun jeton pour l’instant
account-tokens-new = { $kind ->
    [key] Votre nouvelle clé d’application
    [guest_link] Votre nouveau lien d’invité
   *[token] Votre nouveau jeton
}
account-tokens-copy = À copier maintenant : cette valeur ne s’affiche qu’une fois.
account-tokens-hint = Les jetons permettent à des programmes d’agir en votre nom sans votre mot de passe. Un jeton est valable jusqu’à ce qu’il expire ou que vous le révoquiez. Quand vous modifiez votre mot de passe, vous choisissez de révoquer ou non vos jetons. Si vous le réinitialisez avec un lien, ils sont révoqués.
account-tokens-until = Pour { $scopes }, jusqu’au { $date }
account-tokens-endless = Pour { $scopes }, sans date de fin
account-tokens-used = Création le { $created }, dernière utilisation le { $used }
account-tokens-unused = Création le { $created }, aucune utilisation
account-tokens-end = { $kind ->
    [key] Révoquer la clé d’application { $name }
    [guest_link] Révoquer le lien d’invité { $name }
   *[token] Révoquer le jeton { $name }
}
account-tokens-create-title = Créer un jeton
account-tokens-name = Nom
account-tokens-valid-for = Validité
account-tokens-year = un an
account-tokens-never = jusqu’à révocation
account-tokens-scopes = Que peut-il faire ?
account-tokens-scope-profile = Voir qui vous êtes
account-tokens-scope-sessions = Lister et révoquer vos sessions
account-tokens-scope-admin = Agir en tant qu’administrateur
account-tokens-scope-settings = Modifier les paramètres, les groupes et les applications
account-tokens-scope-people = Gérer les comptes des personnes, dans les limites de votre rôle
account-tokens-scope-read-settings = Consulter les paramètres, les groupes et les applications
account-tokens-scope-activity = Consulter le journal d’audit
account-tokens-create = Créer le jeton

account-keys = Clés d’application
account-keys-hint = Une clé d’application est destinée à une application mobile ou à un programme qui ne peut pas afficher la page de connexion. Elle vous ouvre une seule application, et rien d’autre.
account-keys-how = Si le programme demande un nom d’utilisateur et un mot de passe, saisissez n’importe quel nom, et cette clé comme mot de passe. S’il permet d’ajouter un en-tête, nommez-le Sojourn-Token, avec cette clé comme valeur.
account-keys-create-title = Créer une clé d’application
account-keys-only = Adresse de l’application
account-keys-only-hint = Par exemple photos.example.com, ou files.example.com/dav pour cette partie seulement.
account-keys-name-hint = Où vous l’utilisez, par exemple « Mon téléphone ».
account-keys-create = Créer la clé

account-guest-links = Liens d’invité
account-guest-links-hint = Un lien d’invité permet à des personnes sans compte de consulter une page à laquelle vous avez accès. Si vous le révoquez, elles perdent aussitôt l’accès.
account-guest-links-how = Ne l’envoyez qu’aux personnes autorisées à voir la page : quiconque a le lien peut l’utiliser.
account-guest-links-left = { $count ->
    [0] Plus aucune utilisation possible. Les personnes qui l’ont ouvert gardent l’accès.
    [one] { $count } utilisation restante sur { $all }
   *[other] { $count } utilisations restantes sur { $all }
}
account-guest-links-create-title = Créer un lien d’invité
account-guest-links-url = Adresse de la page
account-guest-links-url-hint = Copiez-la depuis votre navigateur. Les personnes invitées peuvent aussi ouvrir tout ce qui se trouve sous cette adresse, comme /2026/may sous /2026. Ce qui suit un ? ou un # ne limite pas leur accès.
account-guest-links-also = Autres parties de l’application
account-guest-links-also-hint = Si la page a besoin d’images ou de styles situés ailleurs, indiquez ces parties, par exemple /assets /images.
account-guest-links-uses = Combien de fois peut-il être utilisé ?
account-guest-links-uses-hint = Chaque utilisation laisse entrer un navigateur, jusqu’à l’expiration du lien.
account-guest-links-name-hint = Les personnes invitées ne le voient pas.
account-guest-links-create = Créer le lien d’invité

guest-title = Une page a été partagée avec vous
guest-lead = Ce lien vous permet d’ouvrir une page de { $host } sans compte, jusqu’au { $date }.
guest-uses = { $count ->
    [one] Il peut encore être utilisé une fois. Ouvrez-le dans le navigateur où vous voulez voir la page.
   *[other] Il peut encore être utilisé { $count } fois.
}
guest-open = Ouvrir la page
guest-again = Vous avez déjà utilisé ce lien dans ce navigateur ? <page>Aller directement à la page</page>
guest-used-title = Ce lien a atteint sa limite d’utilisations
guest-used-text = Il ne peut plus laisser entrer d’autre navigateur. Demandez-en un nouveau à la personne qui vous l’a envoyé.
guest-invalid-title = Ce lien ne fonctionne pas
guest-invalid-text = Il a expiré, a été révoqué ou est incomplet. Demandez-en un nouveau à la personne qui vous l’a envoyé.

account-did-details = Vos informations ont été enregistrées.
account-did-names = Votre nom a été enregistré.
account-did-address = Votre adresse e-mail a été modifiée. C’est désormais { $email }.
account-did-email = Votre adresse e-mail est confirmée.
account-did-proved = Merci. Saisissez maintenant la nouvelle adresse e-mail.
account-did-end-session = La session a pris fin.
account-did-end-others = Toutes vos autres sessions ont pris fin.
account-did-gone = La session avait déjà pris fin.
account-did-end-app = L’application n’a plus accès à votre compte.
account-did-shown = Les nouveaux jetons, clés d’application et liens d’invité ne s’affichent que pendant cinq minutes. Si vous n’avez pas enregistré la valeur, révoquez-la et créez-en une nouvelle.
account-did-end-token = Le jeton n’est plus valable.
account-did-end-key = La clé d’application n’est plus valable.
account-did-end-guest-link = Le lien d’invité n’est plus valable, et les personnes invitées ont perdu l’accès.

account-wrong-lifetime = Choisissez l’une des durées proposées.

## The pages of administrators.

admin-history-deleted-admin = un administrateur dont le compte a été supprimé
admin-history-operator = une commande sur un nœud
admin-history-approved = Compte approuvé
admin-history-verified = Compte approuvé et adresse confirmée
admin-history-disabled = Compte désactivé
admin-history-enabled = Compte activé
admin-history-made-admin = Rôle d’administrateur attribué
admin-history-removed-admin = Droits d’administrateur retirés
admin-history-reset-factors = Clés d’accès, applications et codes supprimés
admin-history-ended-sessions = Toutes les sessions révoquées
admin-history-ended-session = Une session révoquée
admin-history-groups = Groupes modifiés
admin-history-details = Informations modifiées
admin-history-email = Adresse modifiée
admin-history-password = Mot de passe défini
admin-history-link = Lien créé pour un nouveau mot de passe

## The start page with the apps.

start-title = Applications
start-heading = Vos applications
start-waiting = Votre compte est en attente d’approbation. Vous pourrez ouvrir des applications ici dès qu’un administrateur l’aura approuvé.
start-no-apps = Il n’y a pas encore d’application pour votre compte.
start-how-to-add = Les applications apparaissent ici quand vous <add>les ajoutez</add>, ou quand des règles d’accès mentionnent leurs hôtes.

## Signing in to apps, and what a proxy shows instead of a service.

oauth-consent-title = Autoriser une application
oauth-consent-heading = Continuer vers { $app } ?
oauth-consent-lead = { $app } souhaite savoir qui vous êtes. Vous utilisez le compte <strong>{ $email }</strong>.
oauth-consent-receives = L’application recevra :
oauth-consent-native = Vous allez continuer dans une application sur cet appareil. Ne l’autorisez que si vous venez d’y lancer la connexion.
oauth-consent-allow = Autoriser
oauth-consent-deny = Ne pas autoriser
oauth-consent-other-account = Ce n’est pas vous ? <other>Utiliser un autre compte</other>
oauth-scope-openid = Un identifiant de votre compte
oauth-scope-profile = Votre nom
oauth-scope-email = Votre adresse e-mail
oauth-scope-groups = Vos groupes
oauth-scope-offline = L’accès à ces données même après votre déconnexion
oauth-refused-title = Cette application ne peut pas vous connecter
oauth-refused-text = L’application d’où vous venez n’est pas configurée correctement. Prévenez ses responsables.
oauth-denied-title = Accès refusé
oauth-denied-text = Votre compte n’a pas accès à { $app }.
oauth-denied-network = Vous ne pouvez pas ouvrir { $app } depuis le réseau que vous utilisez.
oauth-denied-hint = Si vous avez besoin d’y accéder, contactez un administrateur.
oauth-denied-back = Retour à { $app }
oauth-continue-at = Vous allez continuer sur { $host }.
oauth-departure-title = Un instant
oauth-continue = Continuer
oauth-continue-in-app = Vous allez continuer dans l’application.
oauth-signed-out-title = Déconnexion effectuée
oauth-signed-out-text = Votre session a pris fin, ici et dans les applications qui l’utilisent.
oauth-signed-out-no-way-back = Vous pouvez fermer cette page. Pour les responsables de l’application : { $why }
oauth-sign-in-again = Se reconnecter
oauth-request-too-long = La requête de l’application est trop longue.

proxy-signed-in-as = Vous utilisez le compte { $email }.
proxy-to-account = Votre compte
proxy-to-server = Vos applications
proxy-other-account = Utiliser un autre compte
proxy-waiting-title = En attente d’approbation
proxy-waiting-explanation = Un administrateur doit approuver votre compte avant que vous puissiez ouvrir cette page.
proxy-waiting-for-app = Un administrateur doit approuver votre compte avant que vous puissiez ouvrir { $app }.
proxy-waiting-advice = Veuillez attendre l’approbation, puis actualiser cette page.
proxy-forbidden-title = Accès refusé
proxy-forbidden-explanation = Vous n’avez pas accès à cette page.
proxy-forbidden-in-app = Vous n’avez pas accès à cette page de { $app }.
proxy-forbidden-advice = Si vous avez besoin d’y accéder, contactez un administrateur.
proxy-uncovered-explanation = L’accès à cette page n’est pas configuré, personne ne peut donc l’ouvrir.
proxy-uncovered-advice = Vérifiez l’adresse. Si elle est correcte, prévenez un administrateur. Le journal du serveur indique la marche à suivre.
proxy-network-explanation = Vous ne pouvez pas ouvrir cette page depuis le réseau que vous utilisez.
proxy-network-advice = Connectez-vous au réseau ou au VPN de votre organisation, puis réessayez.
proxy-proof-required = Cette page nécessite un deuxième facteur ou une connexion récente.
proxy-proof-explanation = Vous devez d’abord confirmer votre identité. Votre saisie n’a donc pas été enregistrée.
proxy-proof-advice = Pour conserver votre saisie, ouvrez le lien dans un nouvel onglet et confirmez votre identité. Revenez ensuite à la page précédente dans cet onglet et renvoyez le formulaire.
proxy-sign-in-advice = Vous reviendrez ici ensuite.
proxy-form-explanation = Vous n’avez pas de session ouverte. Votre saisie n’a donc pas été enregistrée.
proxy-form-advice = Pour conserver votre saisie, ouvrez le lien dans un nouvel onglet et connectez-vous. Revenez ensuite à la page précédente dans cet onglet et renvoyez le formulaire.
proxy-entry-title = Impossible de vous connecter ici
proxy-cookies-explanation = Votre navigateur n’a pas envoyé le cookie dont { $host } a besoin.
proxy-cookies-advice = Autorisez les cookies pour ce site et actualisez cette page. Si le problème persiste, prévenez les responsables du site.
proxy-setup-explanation = Votre session est ouverte, mais { $host } n’est pas configuré pour l’accepter.
proxy-setup-advice = Veuillez prévenir les responsables de ce site.
proxy-ambiguous-title = Requête ambiguë
proxy-ambiguous-advice = Vérifiez l’adresse ou repartez de la page d’accueil de ce site.
proxy-ambiguous-host = L’hôte de cette adresse ne peut pas être comparé à une règle d’accès.
proxy-ambiguous-path = Le chemin de cette adresse est ambigu, l’accès est donc refusé.
proxy-upstream-down = { $app } est injoignable pour le moment.
proxy-upstream-busy = { $app } reçoit trop de requêtes pour le moment.
proxy-upstream-slow = { $app } a mis trop de temps à répondre. Impossible de savoir si votre requête a été exécutée.

## Error pages, and errors that any form can have.

error-invalid-credentials = Identifiants incorrects.
error-wait = Trop de tentatives. Veuillez patienter { $duration }.
error-not-signed-in = Aucune session ouverte.
error-invalid-token = Le jeton n’est pas valide ou a expiré.
error-proof-required = Confirmez votre identité, puis réessayez.
error-rate-limited = Trop de tentatives. Réessayez dans { $seconds } s.
error-store-full = L’espace de stockage des sessions est plein. Rien n’a été modifié.
error-quota = Vos sessions occupent toute la mémoire autorisée pour une adresse IP ou un compte. Rien n’a été modifié. Stockez moins de données, ou déconnectez-vous là où vous n’avez plus besoin de votre session.
error-cut-off = Ce serveur a perdu la liaison avec les autres serveurs. Tant qu’elle n’est pas rétablie, vous ne pouvez ni vous connecter, ni vous déconnecter, ni faire de modifications.
error-outcome-unknown = Impossible de savoir si l’opération a été effectuée. Vérifiez avant de réessayer.
error-starting = Ce serveur est en cours de démarrage : { $reason }.
error-internal = Erreur interne. Veuillez signaler { $id } aux responsables de ce serveur.

error-page-to-start = Aller à l’accueil
error-page-sign-in = Se connecter
error-page-retry-in = Veuillez réessayer dans { $duration }.
error-page-retry-soon = Veuillez réessayer dans un instant.
error-link-title = Ce lien ne fonctionne pas
error-link-explanation = Il a déjà été utilisé ou a expiré.
error-link-advice = Demandez-en un nouveau à la personne qui vous l’a envoyé.

error-400-title = Requête non valide
error-400-explanation = Le format de la requête n’est pas valide.
error-400-advice = Revenez en arrière et réessayez. Si le problème persiste, supprimez les cookies de ce site.
error-401-title = Veuillez vous connecter
error-401-explanation = Cette page est réservée aux personnes connectées.
error-403-title = Accès refusé
error-403-explanation = Vous n’avez pas l’autorisation d’effectuer cette action.
error-403-advice = Si vous avez suivi un lien depuis un autre site, repartez de la page d’accueil de ce site.
error-404-title = Page introuvable
error-404-explanation = Il n’y a pas de page à cette adresse. Elle a peut-être été déplacée, ou le lien a déjà été utilisé.
error-404-advice = Vérifiez que l’adresse ne contient pas d’erreur.
error-405-title = Méthode non autorisée
error-405-explanation = Cette adresse ne prend pas en charge cette méthode de requête.
error-413-title = Requête trop volumineuse
error-413-explanation = La requête dépasse la taille acceptée par ce serveur.
error-413-advice = Envoyez moins de données.
error-415-title = Type non pris en charge
error-415-explanation = Cette page n’accepte pas ce type de données.
error-422-title = Saisie non valide
error-422-explanation = L’une des valeurs que vous avez envoyées n’est pas autorisée.
error-422-advice = Revenez en arrière et modifiez-la.
error-429-title = Trop de tentatives
error-429-explanation = Il y a eu trop de tentatives.
error-429-advice = Veuillez patienter un moment, puis réessayer.
error-431-title = Trop de cookies
error-431-explanation = Votre navigateur envoie trop de cookies.
error-431-advice = Supprimez les cookies de ce site et des autres sites de son domaine.
error-503-title = Temporairement indisponible
error-503-explanation = L’opération n’a pas pu être effectuée pour le moment. Rien n’a été modifié.
error-503-advice = Veuillez réessayer plus tard.
error-504-title = Résultat inconnu
error-504-explanation = Le serveur a mis trop de temps. Impossible de savoir si votre requête a été exécutée.
error-504-advice = Vérifiez avant de réessayer.
error-4xx-title = Requête refusée
error-4xx-explanation = Le serveur a refusé cette requête.
error-4xx-advice = Revenez en arrière et essayez autre chose.
error-5xx-title = Erreur du serveur
error-5xx-explanation = Une erreur interne s’est produite. Si elle persiste, prévenez les responsables de ce site.
error-5xx-advice = Vous pouvez réessayer.

error-cross-site = Cette requête a été envoyée depuis un autre site.
error-public-url = Cette page a été ouverte à une adresse qui ne correspond pas au paramètre public_url du serveur. Conseil aux responsables : indiquez dans public_url l’adresse que voit le public.
error-no-page = Il n’y a pas de page à cette adresse.
error-redirect = L’adresse de redirection n’est pas valide.
error-not-done = Opération non effectuée : { $reason }
error-not-found = { $kind ->
    [app] Application introuvable.
    [connected-account] Compte associé introuvable.
    [factor] Facteur introuvable.
    [invitation] Invitation introuvable.
    [link] Lien introuvable.
    [provider] Fournisseur introuvable.
    [session] Session introuvable.
    [token] Jeton introuvable.
    [user] Compte introuvable.
   *[other] { $name } introuvable.
}
error-outdated-form-title = Un autre compte est connecté
error-outdated-form-text = Vous utilisez maintenant le compte { $email }. La page utilisée a été ouverte avant cette connexion, donc rien n’a été modifié.
error-form-not-continued = Impossible de poursuivre avec ce formulaire.

## Why something was not done. The JSON API and the command line show these too, in English.

refusal-fields-missing = Veuillez remplir tous les champs.
refusal-done-already = Cela a déjà été fait, ou votre compte vient d’être modifié. Veuillez vérifier, puis réessayer.
refusal-account-changed = Ce compte vient d’être modifié. Veuillez réessayer.
refusal-account-cookie = Il faut aussi le cookie de compte créé lors de la connexion. Reconnectez-vous pour l’obtenir.
refusal-signup-needs-link = Pour vous inscrire ici, demandez d’abord un lien par e-mail.
refusal-email-taken = Un compte existe déjà avec cette adresse e-mail.
refusal-email-unchanged = C’est déjà votre adresse e-mail.
refusal-email-change-needs-proof = Commencez par ajouter et confirmer une clé d’accès ou une application, ou par définir un nouveau mot de passe avec un lien reçu par e-mail.
refusal-only-admin = Vous êtes la seule personne à avoir le rôle d’administrateur. Donnez d’abord ce rôle à quelqu’un d’autre.
refusal-login-unknown = Aucun compte n’a ce nom d’utilisateur, et une adresse e-mail doit contenir un @.
refusal-first-name-missing = Veuillez saisir votre prénom.
refusal-name-too-long = Un nom ne peut pas dépasser { $count } caractères.
refusal-name-control = Un nom ne peut pas contenir de caractères de contrôle.
refusal-username-missing = Veuillez choisir un nom d’utilisateur.
refusal-username-characters = Un nom d’utilisateur ne peut contenir que les lettres de a à z, des chiffres, des points, - et _.
refusal-username-first-sign = Un nom d’utilisateur ne doit pas commencer par un point ni par -.
refusal-username-first-letter = Un nom d’utilisateur doit commencer par une lettre.
refusal-username-signs = Chaque point, - ou _ doit être placé seul entre des lettres ou des chiffres.
refusal-username-taken = Ce nom d’utilisateur est déjà pris ou a appartenu à une autre personne. Veuillez en choisir un autre.
refusal-username-too-long = Un nom d’utilisateur ne peut pas dépasser { $count } caractères.
refusal-attribute-fixed = Seul un administrateur peut modifier cette information.
refusal-attribute-too-long = Le champ { $label } ne peut pas dépasser { $count } caractères.
refusal-attribute-number = Le champ { $label } doit contenir un nombre, comme 5 ou 2.5.
refusal-attribute-boolean = Le champ { $label } doit valoir oui ou non.
refusal-attribute-list = Le champ { $label } doit contenir une liste d’éléments séparés par des virgules.
refusal-attribute-json = Le champ { $label } doit contenir du JSON valide.
refusal-attribute-control = Le champ { $label } ne peut contenir ni saut de ligne ni caractère de contrôle.
refusal-password-too-short = Le mot de passe doit contenir au moins { $count } caractères.
refusal-password-too-long = Le mot de passe ne peut pas dépasser { $count } octets.
refusal-password-trivial = Le mot de passe ne doit pas être un même caractère répété ni une simple suite.
refusal-password-common = Ce mot de passe est trop courant : les pirates l’essaient en premier.
refusal-password-known-words = Le mot de passe ne doit pas être composé de votre adresse e-mail ni du nom de ce site.
refusal-password-site-name = Ce mot de passe est trop facile à deviner : il se résume presque au nom de ce site.
refusal-password-wrong = Le mot de passe actuel est incorrect.
refusal-password-unchanged = Le nouveau mot de passe doit être différent de l’actuel.
refusal-password-changed = Le mot de passe vient d’être modifié. Veuillez réessayer.
refusal-tokens-full = Un compte ne peut pas avoir plus de { $count } jetons, clés d’application et liens d’invité. Révoquez-en d’abord un.
refusal-token-name = Indiquez un nom pour vous y retrouver plus tard.
refusal-logo = Choisissez un fichier SVG, PNG, WebP ou JPEG de { $size } Kio au maximum.
refusal-settings-too-large = Les paramètres seraient trop volumineux. Ils sont limités à { $settings } Mio, et l’ensemble des logos à { $logos } Mio.
refusal-settings-changed-again = Annulation impossible, car le paramètre { $key } a de nouveau été modifié. Annulez d’abord la modification plus récente.
refusal-settings-changed-meanwhile = Entre-temps, le paramètre { $key } a pris la valeur { $value }. Rien n’a été enregistré ; enregistrez à nouveau pour la remplacer.
refusal-settings-secret-again = Pour un autre serveur, il faut redonner le secret. Saisissez aussi { $key }.
refusal-settings-logo-unknown = { $key } ne désigne aucun logo importé. Importez plutôt le fichier.
refusal-settings-sign-in-again = Seul un administrateur qui s’est connecté après la modification peut la confirmer.
refusal-settings-on-trial = Une modification précédente des paramètres attend sa confirmation et ne pourrait plus être annulée après celle-ci. Confirmez-la ou annulez-la d’abord.
refusal-settings-for-operators = Les paramètres du journal d’audit ne peuvent être modifiés que par une commande ou un fichier de configuration.
refusal-settings-locked = Les paramètres sont verrouillés (settings.locked). Seuls les commandes et les fichiers de configuration peuvent les modifier.
refusal-settings-opens = Cette modification ouvrirait l’accès à davantage de personnes. Rien n’a donc été enregistré.
refusal-settings-empty-file = Le fichier de configuration ne contient aucun paramètre commun au cluster : il les supprimerait donc tous.
refusal-rule-no-client = { $target } ne désigne aucune application utilisant OpenID Connect : une telle règle ne protégerait donc rien. Pour une application derrière un proxy, indiquez son hôte.
refusal-check-url = Ce n’est ni une URL, ni le nom d’une application ayant une URL ou une adresse de rappel.
refusal-app-name-taken = Une application porte déjà ce nom.
refusal-app-no-host = Les règles d’accès s’appliquent à l’hôte d’une application. Saisissez d’abord son adresse.
refusal-app-secrets = { $count ->
    [0] Cette application n’a pas de secret.
    [1] Cette application n’a pas d’ancien secret à révoquer.
    [one] Cette application n’a pas d’ancien secret à révoquer.
   *[other] Cette application a déjà deux secrets valables. Révoquez d’abord le plus ancien.
}
refusal-group-members = { $count ->
    [one] Le groupe compte encore un membre. Retirez-le d’abord.
   *[other] Le groupe compte encore { $count } membres. Retirez-les d’abord.
}
refusal-group-in-rule = La règle de { $target } mentionne ce groupe. Modifiez d’abord cette règle.
refusal-group-last = C’est le dernier groupe autorisé à ouvrir { $target }. Sans lui, toute personne approuvée le pourrait. Modifiez ou supprimez plutôt la règle.
refusal-token-scope-unknown = Les portées possibles sont profile, sessions, admin, settings et activity.
refusal-token-scope-missing = Choisissez au moins une portée.
refusal-token-scope-role = Un jeton ayant la portée { $scope } nécessite un rôle que ce compte n’a pas.
refusal-key-target = Saisissez l’adresse d’une seule application, comme photos.example.com ou files.example.com/dav.
refusal-key-targets = Indiquez au maximum { $count } parties, toutes de la même application.
refusal-target-character = Le chemin contient { $character }, que les applications interprètent différemment. Renommez la page ou indiquez le dossier parent.
refusal-target-ending = « { $name } » se termine par un point ou une espace, que certaines applications ignorent. Changez ce nom ou indiquez le dossier parent.
refusal-key-not-accepted = { $own ->
    [true] Cette application n’accepte pas les clés d’application. Vérifiez l’adresse ou demandez à un administrateur de les autoriser.
   *[false] Aucune règle d’accès pour cette cible ne contient keys = true.
}
refusal-key-no-access = Ce compte n’a pas accès à cette adresse.
refusal-key-needs-recent-proof = Cette adresse exige de tout le monde une connexion récente. Les clés d’application et les liens d’invité ne peuvent donc pas l’ouvrir.
refusal-key-needs-factor = { $own ->
    [true] Cette application demande une clé d’accès ou un code. Ouvrez-la une fois dans ce navigateur, puis réessayez.
   *[false] La règle d’accès contient factor = 2, mais ce compte n’a pas de deuxième facteur.
}
refusal-guest-link-not-accepted = { $own ->
    [true] Cette page n’accepte pas les liens d’invité. Vérifiez l’adresse ou demandez à un administrateur de les autoriser.
   *[false] La règle d’accès de cette URL ne contient pas passes = true.
}
refusal-guest-link-destination = { $own ->
    [true] Les liens d’invité ne peuvent pas mener à cette adresse. Vérifiez-la ou contactez un administrateur.
   *[false] Il n’est pas permis de rediriger les navigateurs vers cette URL. Elle doit utiliser https, et web.redirect_domains doit mentionner son hôte et son port.
}
refusal-guest-link-url = Saisissez l’adresse complète d’une page, comme https://photos.example.com/2026.
refusal-target-query = Cette URL ouvrirait aussi d’autres pages, pas seulement celle-ci. Si c’est ce que vous voulez, supprimez tout à partir du ? ou du #.
refusal-guest-link-also = Commencez chaque partie par une barre oblique, comme /assets.
refusal-guest-link-methods = Indiquez des méthodes HTTP, comme POST et PUT.
refusal-guest-link-lifetime = Un lien d’invité peut être valable { $count } jours au maximum.
refusal-guest-link-uses = Saisissez un nombre d’utilisations compris entre 1 et { $count }.
refusal-token-lifetime = Un jeton peut être valable { $count } jours au maximum, ou jusqu’à sa révocation.
refusal-provider-unverified = La réponse de { $label } n’a pas pu être vérifiée. Veuillez réessayer.
refusal-provider-domain = Seuls les comptes { $label } de { $domains } peuvent se connecter ici.
refusal-provider-address = { $label } ne confirme pas votre adresse e-mail, et seules les adresses de { $domains } peuvent se connecter ici. Confirmez-la auprès de { $label } ou contactez un administrateur.
refusal-provider-algorithm = { $label } signe ses réponses d’une manière que ce site ne peut pas vérifier. Veuillez prévenir un administrateur.
refusal-confirm-otherwise = Confirmez avec votre mot de passe, un code ou une clé d’accès.
refusal-provider-cancelled = La connexion avec { $label } a été annulée.
refusal-provider-failed = { $label } n’a pas pu vous connecter. Veuillez réessayer.
refusal-provider-not-connected = Ce compte { $label } n’est pas associé à votre compte sur ce site.
refusal-provider-not-asked = { $label } ne vous a pas demandé de vous reconnecter. Veuillez vous déconnecter chez ce fournisseur.
refusal-provider-expired = Cette connexion a expiré ou a commencé dans un autre navigateur ou une autre fenêtre. Veuillez recommencer.
refusal-provider-use-mail = Revenez en arrière et demandez plutôt à recevoir un e-mail.
refusal-provider-use-command = Sur le serveur, `sojourn user link { $email }` affiche un lien pour définir un mot de passe.
refusal-provider-ask-admin = Demandez à un administrateur un lien pour définir un mot de passe, puis confirmez avec ce mot de passe.
refusal-provider-no-time = { $label } n’indique pas quand votre connexion chez ce fournisseur a eu lieu, et ne peut donc pas confirmer votre identité. { $help }
refusal-provider-other-user = Cette association a été lancée par une autre personne. Veuillez recommencer.
refusal-provider-only-way = Ce compte est votre seule méthode de connexion. Définissez d’abord un mot de passe ou ajoutez une clé d’accès.
refusal-invited-needs-link = Vous avez une invitation. Ouvrez son lien pour créer votre compte.
refusal-invited-other-address = Le compte { $label } { $account } n’a pas l’adresse e-mail de l’invitation. Changez de compte sur ce service, ou choisissez un mot de passe ici.
refusal-provider-taken = Une autre personne a déjà associé ce compte.
refusal-providers-full = Vous avez associé trop de comptes. Supprimez-en d’abord un.
refusal-directory-account = Ce compte est géré dans l’annuaire de votre organisation. C’est uniquement là que son mot de passe, son nom et son adresse e-mail peuvent être modifiés, et qu’il peut être supprimé.
refusal-admins-only = Cette page est réservée aux administrateurs.
refusal-role-lacks-permission = Votre rôle ne le permet pas. Contactez un administrateur.
refusal-account-has-role = Seuls les administrateurs peuvent modifier un compte qui a un rôle.
refusal-recovery-needs-mail = Aucun serveur de messagerie n’est configuré : le lien ne peut donc pas être envoyé par e-mail. Demandez à un administrateur d’en transmettre un.
refusal-expiry-malformed = Saisissez une date comme 2030-01-31.
refusal-expiry-past = Cette date est passée. Choisissez une date ultérieure ou désactivez le compte.
refusal-expiry-admin = Le compte d’un administrateur ne peut pas expirer.
refusal-admin-exists = Il existe déjà un administrateur.
refusal-admin-has-factor = Ce compte a un deuxième facteur, que cette page ne demande pas ; `sojourn user admin` lui donne le rôle d’administrateur.
refusal-user-ambiguous = Il s’agit de l’identifiant d’un compte et de l’adresse d’un autre.
refusal-approve-disabled = Le compte est désactivé. Activez-le d’abord.
refusal-decline-approved = Le compte est déjà approuvé. Désactivez-le plutôt.
refusal-own-account = Vous ne pouvez pas faire cela sur votre propre compte ; demandez à un autre administrateur.
refusal-invited-exists = un compte existe déjà avec cette adresse
refusal-account-disabled = ce compte est désactivé ; activez-le d’abord
refusal-groups-full = une personne peut appartenir à { $count } groupes au maximum
refusal-group-name = un nom de groupe comporte de 1 à { $count } caractères ASCII, sans virgule
refusal-group-spelling = un nom de groupe ne comporte que des caractères ASCII ; pour un groupe LDAP, écrivez { $name }

refusal-email-too-long = L’adresse e-mail est trop longue.
refusal-email-characters = L’adresse e-mail ne peut contenir que des lettres sans accent, des chiffres et des signes simples.
refusal-email-at = L’adresse e-mail doit contenir un seul @.
refusal-email-local-part = La partie de l’adresse e-mail située avant le @ n’est pas valide.
refusal-email-domain = La partie de l’adresse e-mail située après le @ n’est pas valide.
refusal-mail-off = Ce site n’envoie pas d’e-mails. Veuillez demander un lien à un administrateur.
refusal-signup-by-invitation = L’inscription se fait uniquement sur invitation.
refusal-signup-closed = Les inscriptions sont fermées.
refusal-email-verified = Votre adresse e-mail est déjà confirmée.
refusal-link-other-account = Ce lien est destiné à un autre compte. Déconnectez-vous d’abord, puis connectez-vous à ce compte-là.

refusal-app-code-missing = Veuillez saisir un code de votre application d’authentification ou un code de récupération.
refusal-code-missing = Veuillez saisir un code.
refusal-password-missing = Veuillez saisir votre mot de passe.
refusal-factor-missing = Veuillez utiliser votre clé d’accès, un code de votre application d’authentification ou un code de récupération.
refusal-factors-full = Un compte ne peut pas avoir plus de { $count } clés d’accès et applications. Supprimez-en d’abord une.
refusal-passkey-known = Cette clé d’accès est déjà enregistrée.
refusal-passkey-only-way = Cette clé d’accès est votre seule méthode de connexion. Ajoutez d’abord une autre clé d’accès ou définissez un mot de passe.
refusal-factor-needed = Il vous faut ici une deuxième méthode pour confirmer votre identité. Ajoutez-en d’abord une autre, puis supprimez celle-ci.
refusal-app-code-wrong = Ce code ne correspond pas. Saisissez celui que l’application affiche actuellement.
refusal-recovery-codes-alone = Les codes de récupération remplacent un téléphone perdu. Ajoutez et confirmez d’abord une application d’authentification ou une clé d’accès.
refusal-factor-added-already = Cette méthode a déjà été ajoutée. Les codes de récupération ne s’affichent qu’une fois : créez-en de nouveaux si vous ne les avez pas enregistrés.
refusal-passkey-unusable = Cette clé d’accès ne peut pas être utilisée : { $reason }.
refusal-passkey-unconfirmed = Cette clé d’accès n’est pas confirmée.
refusal-code-not-pending = Ce code ne correspond pas au dernier ajout. Si cet ajout ne vient pas de vous, quelqu’un d’autre connaît votre mot de passe : modifiez-le.
refusal-passkey-not-pending = Cette clé d’accès n’est pas en attente de confirmation. Si vous n’en avez pas ajouté une autre, quelqu’un d’autre connaît votre mot de passe : modifiez-le.
refusal-second-step-impossible = Ajoutez et confirmez d’abord une clé d’accès ou une application d’authentification.
refusal-second-step-by-app = Supprimez d’abord votre application d’authentification.
refusal-second-step-by-policy = Il vous faut ici une deuxième méthode pour confirmer votre identité.

## The demo pages.

demo-title = Bière artisanale
demo-first-admin = Ce serveur n’a pas encore d’administrateur. Pour le devenir, ouvrez le lien que le serveur a affiché au démarrage. Pour obtenir un nouveau lien, exécutez { $command }
demo-first-admin-command = sojourn user link you@example.com
demo-mat-title = { $count ->
    [one] { $count } bière sur le sous-bock
   *[other] { $count } bières sur le sous-bock
}
demo-mat-ring = BIÈRE ARTISANALE · SESSION PAR SESSION · BIÈRE ARTISANALE · SESSION PAR SESSION ·
demo-in-glass = Dans votre verre : { $beer }
demo-no-beer = Pas encore de bière dans cette session.
demo-pour = En servir une autre
demo-counts = Votre session compte chaque bière, quel que soit le nœud qui répond.
demo-your-session = Votre session
demo-signed-in = Compte connecté
demo-nobody = Aucun
demo-beers = Bières vues
demo-beers-unit = dans cette session
demo-session = Session
demo-node = Nœud qui a répondu
demo-no-session = Pas encore
demo-no-session-hint = Consulter des pages ne crée pas de session. Elle commence à votre première bière ou quand vous vous connectez.
demo-sign-in = Se connecter
demo-sign-up = S’inscrire
demo-to-home = Aller à votre page d’accueil

## Dates and durations. Times are in UTC; a script shows them in the reader's zone.

time-date = { $day } { time-month } { $year }
time-date-and-time = { $day } { time-month-short } { $year }, { $hour }:{ $minute } UTC
time-month = { $month ->
    [1] janvier
    [2] février
    [3] mars
    [4] avril
    [5] mai
    [6] juin
    [7] juillet
    [8] août
    [9] septembre
    [10] octobre
    [11] novembre
   *[12] décembre
}
time-month-short = { $month ->
    [1] janv.
    [2] févr.
    [3] mars
    [4] avr.
    [5] mai
    [6] juin
    [7] juil.
    [8] août
    [9] sept.
    [10] oct.
    [11] nov.
   *[12] déc.
}
time-now = maintenant
time-never = jamais
time-in = dans { $duration }
time-two-units = { $larger } et { $smaller }
time-days = { $count ->
    [one] { $count } jour
   *[other] { $count } jours
}
time-hours = { $count ->
    [one] { $count } heure
   *[other] { $count } heures
}
time-minutes = { $count ->
    [one] { $count } minute
   *[other] { $count } minutes
}
time-seconds = { $count ->
    [one] { $count } seconde
   *[other] { $count } secondes
}

## Mails. Their texts contain no tags.

mail-link-lifetime = Ce lien ne fonctionne qu’une fois et expire dans { $lifetime }.
mail-link-address = Si le bouton ne fonctionne pas, copiez cette adresse dans votre navigateur :
mail-code-lead = { $for_factor ->
    [true] Ou saisissez ce code sur la page Sécurité de votre compte, dans le navigateur où vous avez fait l’ajout :
   *[false] Ou saisissez ce code sur la page qui l’a demandé :
}
mail-code-line = Code : { $code }
mail-code-note = Le code est valable dix minutes, et seulement sur cette page-là. Ne le communiquez à personne.
mail-help = Aide : { $contact }

mail-test-subject = E-mail de test de { $name }
mail-test-lead = Vous avez demandé ce test. Il est bien arrivé : { $name } peut donc envoyer des e-mails avec les paramètres que vous avez saisis.
mail-test-button = Ouvrir { $name }

mail-sign-up-subject = Créez votre compte { $name }
mail-sign-up-lead = Pour créer votre compte { $name }, ouvrez ce lien :
mail-sign-up-button = Créer mon compte
mail-sign-up-note = Si vous n’avez pas demandé de compte, ignorez ce message. Aucun compte ne sera créé.

mail-address-taken-subject = Vous avez déjà un compte { $name }
mail-address-taken-event = Quelqu’un a voulu utiliser cette adresse e-mail pour un compte { $name }. Un compte existe déjà à cette adresse, et rien n’a été modifié.
mail-address-taken-lead = Si c’était vous, connectez-vous ici :
mail-address-taken-button = Se connecter
mail-address-taken-note = Si vous avez oublié le mot de passe, vous pourrez en choisir un nouveau depuis la page de connexion. Si ce n’était pas vous, ignorez ce message.

mail-verify-email-subject = Confirmez votre adresse e-mail pour { $name }
mail-verify-email-lead = Pour confirmer que cette adresse e-mail est la vôtre, ouvrez ce lien dans le navigateur où votre session { $name } est ouverte :
mail-verify-email-button = Confirmer mon adresse
mail-verify-email-effect = Si vous êtes en train de modifier votre compte, cela confirme aussi votre identité.
mail-verify-email-note = Si vous n’avez pas fait cette demande, n’ouvrez pas le lien. Si vous avez un compte { $name }, quelqu’un utilise peut-être un navigateur où votre session est ouverte : déconnectez-vous dans ce navigateur-là.

mail-recover-subject = Choisissez un nouveau mot de passe pour { $name }
mail-recover-lead = Pour choisir un nouveau mot de passe pour votre compte { $name }, ouvrez ce lien :
mail-recover-button = Choisir un nouveau mot de passe
mail-recover-effect = Un nouveau mot de passe vous déconnecte partout. Il supprime aussi vos clés d’accès et votre application d’authentification, sauf celle que vous utilisez pour le confirmer. Certaines applications peuvent toutefois garder votre session ouverte.
mail-recover-note = Si vous n’avez pas fait cette demande, ignorez ce message. Votre mot de passe reste inchangé.
mail-recover-at-provider = Votre compte n’a pas de mot de passe, car vous vous connectez avec un compte d’un autre service. Si vous ne pouvez plus l’utiliser, contactez votre assistance. Connectez-vous ici :
mail-recover-in-directory = Votre mot de passe ne peut être modifié que dans l’annuaire de votre organisation. Modifiez-le dans cet annuaire ou contactez votre assistance. Connectez-vous ensuite ici :

mail-no-account-subject = Aucun compte sur { $name }
mail-no-account-event = Quelqu’un a demandé un nouveau mot de passe sur { $name }, mais aucun compte actif n’utilise cette adresse e-mail.
mail-no-account-lead = Si c’était vous, vous avez peut-être créé votre compte avec une autre adresse. Réessayez avec cette autre adresse :
mail-no-account-button = Essayer une autre adresse
mail-no-account-note = Si ce n’était pas vous, ignorez ce message.

mail-invite-subject = Votre invitation à rejoindre { $name }
mail-invite-lead = Un administrateur de { $name } vous invite à y créer un compte. Ouvrez ce lien :
mail-invited-lead = Vous avez une invitation à { $name }, mais pas encore de compte. Pour le créer, ouvrez le lien de votre invitation. Si vous ne la retrouvez pas, demandez-en une nouvelle à un administrateur. Connectez-vous ensuite ici :
mail-invite-button = Accepter l’invitation
mail-invite-note = Si vous ne connaissez pas { $name }, ignorez ce message.

mail-allow-email-subject = Autorisez une nouvelle adresse e-mail sur { $name }
mail-allow-email-event = Une personne connectée à votre compte { $name } veut en modifier l’adresse e-mail.
mail-allow-email-lead = Si c’est vous, ouvrez ce lien dans le même navigateur :
mail-allow-email-note = Si ce n’est pas vous, quelqu’un d’autre connaît votre mot de passe : modifiez-le immédiatement et ne donnez ce lien à personne.

mail-change-email-subject = Confirmez votre nouvelle adresse e-mail pour { $name }
mail-change-email-lead = Pour utiliser cette adresse e-mail avec votre compte { $name }, ouvrez ce lien dans le navigateur où votre session est ouverte :
mail-change-email-button = Confirmer ma nouvelle adresse
mail-change-email-effect = Tant que vous ne l’avez pas confirmée, votre ancienne adresse reste utilisée.
mail-change-email-note = Si vous n’avez pas de compte { $name }, ignorez ce message.

mail-email-changed-subject = L’adresse e-mail de votre compte { $name } a été modifiée
mail-email-changed-event = L’adresse e-mail de votre compte { $name } a été modifiée. Ce message est envoyé à l’ancienne et à la nouvelle adresse.
mail-email-changed-lead = Si c’était vous, vous n’avez rien à faire. Retrouvez votre compte ici :
mail-email-changed-button = Ouvrir mon compte
mail-email-changed-note = Si ce n’était pas vous, quelqu’un d’autre a accès à votre compte. Contactez immédiatement les administrateurs de { $name }.

mail-new-device-subject = Nouvelle connexion à votre compte { $name }
mail-new-device-event = Quelqu’un s’est connecté à votre compte { $name } depuis un nouveau navigateur ou un nouvel appareil.
mail-new-device-lead = Si c’était vous, vous n’avez rien à faire. Sinon, révoquez cette session ici et modifiez votre mot de passe :
mail-new-device-button = Vérifier mes sessions

mail-new-factor = { $is_passkey ->
    [true] Une clé d’accès a été ajoutée à votre compte { $name }.
   *[false] Une application d’authentification a été ajoutée à votre compte { $name }.
}
mail-new-factor-on-device = { $is_passkey ->
    [true] Une clé d’accès a été ajoutée à votre compte { $name }, depuis { $browser } sur { $system }.
   *[false] Une application d’authentification a été ajoutée à votre compte { $name }, depuis { $browser } sur { $system }.
}

mail-factor-added-subject = Nouvelle méthode de connexion à { $name }
mail-factor-added-event = Une application d’authentification, une clé d’accès ou un compte d’un autre fournisseur a été ajouté à votre compte { $name }.
mail-provider-connected = Un compte externe a été associé à votre compte { $name }. Il permet désormais de se connecter.
mail-factor-added-lead = Si ce n’était pas vous, supprimez cette méthode ici et modifiez votre mot de passe :
mail-factor-added-button = Vérifier mon compte

mail-new-codes-subject = Nouveaux codes de récupération pour { $name }
mail-new-codes-event = De nouveaux codes de récupération ont été créés pour votre compte { $name }. Les anciens ne fonctionnent plus.

mail-factor-removed-subject = Une méthode de connexion à { $name } a été supprimée
mail-factor-removed-event = Une application d’authentification, une clé d’accès ou un compte d’un autre fournisseur a été supprimé de votre compte { $name }, ou la validation en deux étapes a été désactivée.
mail-factor-removed-lead = Si ce n’était pas vous et que vous ne l’avez pas demandé à un administrateur, modifiez votre mot de passe ici :
mail-factor-removed-button = Vérifier mon compte

mail-removed-passkeys = Clés d’accès supprimées de votre compte : { $count }
mail-removed-app = Une application d’authentification a été supprimée de votre compte.
mail-removed-codes = Vos codes de récupération ont été supprimés et ne fonctionnent plus.
mail-removed-providers = Comptes externes dissociés de votre compte : { $count }
mail-removed-tokens = Vos jetons, clés d’application et liens d’invité ont été révoqués.
mail-second-step-off = La validation en deux étapes a été désactivée.
mail-second-step-off-subject = La validation en deux étapes a été désactivée sur { $name }

mail-confirm-factor-subject = Confirmez votre nouvelle clé d’accès ou application sur { $name }
mail-confirm-known-factor-subject = { $is_passkey ->
    [true] Confirmez votre nouvelle clé d’accès sur { $name }
   *[false] Confirmez votre nouvelle application d’authentification sur { $name }
}
mail-confirm-factor-event = Une application d’authentification ou une clé d’accès a été ajoutée à votre compte { $name }.
mail-confirm-factor-lead = Ce n’est qu’après votre confirmation qu’elle comptera comme deuxième facteur et sera conservée si votre mot de passe change :
mail-confirm-factor-button = Confirmer
mail-confirm-factor-note = Si vous n’avez rien ajouté, n’ouvrez pas le lien. Quelqu’un d’autre connaît votre mot de passe : modifiez-le immédiatement.

mail-password-changed-subject = Votre mot de passe { $name } a été modifié
mail-password-changed-event = Le mot de passe de votre compte { $name } a été modifié.
mail-password-changed-lead = Si ce n’était pas vous, choisissez-en immédiatement un nouveau ici :
mail-password-changed-button = Choisir un nouveau mot de passe

mail-recovery-code-used-subject = Un code de récupération a été utilisé sur { $name }
mail-recovery-code-used-event = Quelqu’un s’est connecté à votre compte { $name } avec l’un de vos codes de récupération. Chaque code ne fonctionne qu’une fois.
mail-recovery-code-used-lead = Si ce n’était pas vous, modifiez votre mot de passe et créez de nouveaux codes ici :
mail-recovery-code-used-button = Vérifier mon compte

mail-approved-subject = Votre compte { $name } a été approuvé
mail-approved-lead = Un administrateur a approuvé votre compte { $name }. Vous pouvez maintenant l’utiliser :
mail-approved-button = Continuer

mail-token-added-subject = Nouveau jeton pour votre compte { $name }
mail-token-added-event = Un jeton, une clé d’application ou un lien d’invité a été créé pour votre compte { $name }. Il permet à un programme ou à une personne invitée d’obtenir un accès sans votre mot de passe.
mail-token-added-lead = Si ce n’était pas vous, révoquez-le ici et modifiez votre mot de passe :
mail-token-added-button = Vérifier mes jetons

mail-welcome-subject = Votre invitation à rejoindre { $name }
mail-welcome-lead = Un administrateur de { $name } a créé un compte pour vous. Pour choisir votre mot de passe, ouvrez ce lien :
mail-welcome-button = Choisir mon mot de passe
mail-welcome-note = Si vous ne connaissez pas { $name }, ignorez ce message.

mail-people-wait-subject = Des personnes sont en attente d’approbation sur { $name }
mail-people-wait-lead = Des personnes se sont inscrites sur { $name } et ne peuvent ouvrir aucune application tant qu’elles ne sont pas approuvées. Approuvez-les ou refusez-les ici :
mail-people-wait-button = Voir qui attend
mail-people-wait-note = Vous recevez ce message, au plus une fois par jour, parce que vous avez le rôle d’administrateur.

mail-moved-subject = Votre compte { $name } est prêt
mail-moved-lead = Un administrateur a transféré votre compte vers { $name }. Connectez-vous avec cette adresse e-mail et le mot de passe que vous aviez avant :
mail-moved-button = Se connecter
mail-moved-note = Si vous avez oublié le mot de passe, vous pourrez en choisir un nouveau depuis la page de connexion.

## The device flow: people sign in to a command line or a television by typing its code here.

device-flow-title = Se connecter sur un autre appareil
device-flow-lead = Saisissez le code affiché par le programme ou l’appareil.
device-flow-wrong-code = Ce code est incorrect, a expiré ou a déjà été utilisé. Vérifiez-le, ou recommencez sur l’appareil.
device-flow-heading = Se connecter à { $app } sur un autre appareil ?
device-flow-host = { $app } pourra utiliser <strong>{ $host }</strong> en votre nom.
device-flow-address = La demande provient de l’adresse IP <strong>{ $address }</strong>.
device-flow-other-address = Votre navigateur a une autre adresse IP : { $address }. L’appareil se trouve peut-être ailleurs.
device-flow-warning = <strong>Ne l’autorisez que si vous venez de lancer vous-même cette connexion.</strong> Si quelqu’un vous a envoyé le code, cette personne obtiendrait un accès en votre nom.
device-flow-outside-network = Il n’est pas possible d’utiliser { $app } depuis le réseau de cet appareil.
device-flow-cancel = Annuler cette connexion
device-flow-allowed-title = Vous avez autorisé la connexion
device-flow-allowed-text = Vous pouvez fermer cette page et revenir à { $app }.
device-flow-denied-title = Vous avez refusé la connexion
device-flow-denied-text = { $app } n’obtient aucun accès par cette demande. Vous pouvez fermer cette page.

## AI agents: programs such as Claude or Cursor that use a service in a person's name.

agent-consent-title = Autoriser un agent IA
agent-consent-heading = Autoriser un agent IA à utiliser { $service } ?
agent-consent-lead = L’agent y agira en votre nom. Vous utilisez le compte <strong>{ $email }</strong>.
agent-consent-service = Service
agent-consent-service-hint = Cela inclut les adresses situées sous celle-ci.
agent-consent-destination = Destinataire de l’accès
agent-on-device = Un programme sur cet appareil
agent-consent-name = L’agent dit s’appeler
agent-consent-name-hint = Personne n’a vérifié ce nom.
agent-unnamed = Agent sans nom
agent-consent-device-warning = N’importe quel programme de cet appareil peut utiliser ce nom. N’autorisez l’accès que si vous venez de demander à un agent de se connecter.
agent-consent-host-warning = N’autorisez l’accès que si vous venez de demander à un agent sur { $host } de se connecter.
agent-consent-duration = L’agent conserve son accès après votre déconnexion. Vous pouvez révoquer cet accès à tout moment dans <apps>Applications associées</apps>.

agent-refused-title = Cet agent ne peut pas se connecter
agent-refused-request = L’agent qui vous a fait venir ici a envoyé une requête qui ne peut pas être acceptée. Relancez la connexion ou prévenez un administrateur.
agent-refused-callback = L’agent demande que son accès soit envoyé à { $callback }, ce qui n’est pas autorisé ici. Si vous faites confiance à cet agent, demandez à un administrateur de l’autoriser.
agent-refused-max-age = { $service } demande régulièrement aux personnes de confirmer leur identité. Un agent ne peut pas le faire et ne peut donc pas utiliser ce service.

agent-list-title = Agents IA
agent-list-hint = Chacun de ces agents peut utiliser un seul service en votre nom, même après votre déconnexion. Les agents ont choisi leur nom eux-mêmes.
agent-list-service = Peut utiliser { $service }
agent-list-allowed-host = Autorisé le { $date } pour { $host }
agent-list-allowed-device = Autorisé le { $date } pour un programme sur votre appareil
agent-revoke = Révoquer
agent-revoke-label = Révoquer l’accès de { $name } à { $service }
agent-revoked = L’agent n’a plus d’accès.

## Choosing a language.

language-label = Langue
language-switch = Changer de langue : { $language }
language-hint = Les pages et les e-mails utilisent cette langue. Les applications auxquelles vous vous connectez peuvent aussi l’utiliser.
language-automatic = Langue du navigateur
language-save = Enregistrer la langue
language-saved = Votre langue a été enregistrée.
language-unknown = Cette langue n’est pas disponible ici.
language-scope = Votre langue
passkey-unnamed = Clé d’accès
