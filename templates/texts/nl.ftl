### Dutch. Machine-translated from en.ftl; no native speaker has reviewed it.
### To correct a text, edit it here and open a pull request, or replace it in your own cluster: docs/users/branding.md#replace-a-text.
### Address: “je”. Terms: inloggen, uitloggen, account, toegangssleutel (passkey), tweestapsverificatie, authenticator-app, herstelcode, sessie, token, app-sleutel (key), gastlink, beheerder, beëindigen (end).

## What several pages share: the frame, fields and buttons.

common-password-hint = Minstens { $count } tekens. De lengte is het belangrijkst: gebruik een paar woorden die alleen jij zou combineren.
common-or = { $first } of { $second }

common-skip = Naar de inhoud
common-menu-of = Menu van { $name }
common-menu-main = Hoofdmenu
common-menu-home = Startpagina
common-menu-apps = Apps
common-menu-account = Account
common-menu-admin = Beheer
common-menu-sign-out = Uitloggen
common-privacy = Privacy
common-terms = Voorwaarden
common-maker = Sojourn
common-get-help = Hulp
common-optional = optioneel
common-show-password = Wachtwoord tonen
common-first-name = Voornaam
common-last-name = Achternaam
common-username = Gebruikersnaam
common-username-hint = Diensten tonen deze naam en je kunt ermee inloggen. Maximaal 20 letters, cijfers, punten, - en _.
common-code = Code
common-continue-with = Doorgaan met { $provider }
common-copied = Gekopieerd
common-copy = Kopiëren
common-copy-all = Alles kopiëren
common-no-passkey = { $create ->
    [true] Er is geen toegangssleutel toegevoegd. Probeer het opnieuw of kies een andere manier.
   *[false] Er is geen toegangssleutel gebruikt. Probeer het opnieuw of kies een andere manier.
}
common-action = Actie
common-session = Sessie
common-session-expires = Verloopt over
common-session-seconds = { $count ->
    [one] seconde
   *[other] seconden
}
common-session-time-left = Resterende tijd
common-session-ends = { $fixed ->
    [true] De sessie eindigt over { $duration }, ook als je die gebruikt.
   *[false] De sessie eindigt over { $duration } als je die niet gebruikt.
}
common-device = { $browser } op { $system }
common-device-unknown = Onbekende browser
common-session-times = Ingelogd op { $begun }. De sessie verloopt { $ends }.
common-session-end = Sessie van { $device } op { $address } beëindigen
common-end = Beëindigen

## Signing in and out.

signin-title = Inloggen
signin-to-service = om door te gaan naar <strong>{ $service }</strong>
signin-email = E-mailadres
signin-email-or-username = E-mailadres of gebruikersnaam
signin-password = Wachtwoord
signin-remember = Ingelogd blijven op dit apparaat
signin-with-passkey = Inloggen met toegangssleutel
signin-forgot = Lukt inloggen niet?
signin-ask-admin = Lukt inloggen niet? Een beheerder kan je een link geven om een nieuw wachtwoord in te stellen.
signin-new-here = Nieuw hier? <signup>Registreren</signup>
signin-back = Terug naar inloggen
signin-no-match = { $has_usernames ->
    [true] Gebruikersnaam en wachtwoord horen niet bij elkaar. Controleer beide of stel een nieuw wachtwoord in.
   *[false] E-mailadres en wachtwoord horen niet bij elkaar. Controleer beide of stel een nieuw wachtwoord in.
}
signin-passkey-refused = Deze toegangssleutel is niet geaccepteerd. Misschien is hij uit je account verwijderd. Probeer het opnieuw of log in met je wachtwoord.
signin-directory-down = De directory van je organisatie is nu niet bereikbaar. Komt je account daarvandaan, probeer het dan later opnieuw.
signin-directory-password-expired = Dit wachtwoord is verlopen of tijdelijk. Wijzig het in de directory van je organisatie of vraag je helpdesk om hulp. Log daarna in met het nieuwe.
signin-directory-restricted = Je organisatie staat inloggen met dit account alleen op bepaalde tijden of computers toe. Vraag je helpdesk om hulp.
signin-passkey-unconfirmed = Deze toegangssleutel is nog niet bevestigd. Log op een andere manier in en open daarna de link in de e-mail over deze toegangssleutel.
signin-provider-unproved = { $provider } bevestigt je e-mailadres niet.
signin-connect-provider = { $can_sign_up ->
    [true] Log hier één keer in of registreer je om je { $provider }-account { $account } te koppelen.
   *[false] Log hier één keer in om je { $provider }-account { $account } te koppelen.
}
signin-notice-password-set = Je wachtwoord is ingesteld. Log ermee in.
signin-notice-second-step = Je wachtwoord is ingesteld. Log ermee in en gebruik daarna je toegangssleutel, je app of een herstelcode.
signin-notice-account-created = Je account is gemaakt. Je kunt nu inloggen.
signin-notice-expired = Het inloggen duurde te lang. Begin opnieuw.
signin-notice-link-shortened = Je link is te lang om te bewaren. Open hem opnieuw nadat je bent ingelogd.
signin-for-link = Log in om door te gaan met de link uit je e-mail.
signin-for-new-email = Log in met je oude e-mailadres om het nieuwe te bevestigen. Het nieuwe werkt pas daarna.
signin-cookies-blocked = Je bent niet ingelogd, omdat je browser de cookie niet heeft bewaard. Sta cookies toe voor deze site, open de site via { $url } en log opnieuw in.
signin-cookie-domain-refused = Je bent niet ingelogd, omdat je browser de cookie voor { $domain } heeft geweigerd. Log in via { $url }. Ben je daar al, meld het dan aan de mensen achter deze site: browsers accepteren hun instelling sessions.domain niet.

signout-title = Uitloggen
signout-question = Uitloggen?
signout-asked-by = { $app } heeft gevraagd om je uit te loggen.
signout-as = Je bent ingelogd als { $email }. Als je uitlogt, eindigt je sessie ook in de diensten die deze sessie delen.
signout-guest = Hiermee beëindig je de sessie van deze browser.
signout-stay = Ingelogd blijven
signout-cancel = Annuleren

## Signing up, forgotten passwords, and the pages that links in mails open.

signup-title = Registreren
signup-have-account = Heb je al een account? <signin>Inloggen</signin>
signup-needs-approval = Een beheerder moet je nieuwe account goedkeuren voordat je het kunt gebruiken.
signup-enter-address = Vul je e-mailadres in. We sturen je een e-mail om je account te maken.
signup-closed-title = Registreren is niet mogelijk
signup-closed-why = Alleen een beheerder kan hier accounts maken. Vraag het een beheerder als je er een nodig hebt.
signup-closed-home = Naar de startpagina
signup-create-title = Maak je account
signup-invited-title = Je bent uitgenodigd voor { $name }
signup-link-sent = Open de link die we naar dit adres hebben gestuurd om verder te gaan.
signup-for = voor <strong>{ $email }</strong>
signup-create = Account maken
signup-with-passkey = Toegangssleutel i.p.v. wachtwoord
signup-first-name-missing = Vul alle velden in.

waiting-title = Wachten op goedkeuring
waiting-for-service = Je account { $email } is klaar. Een beheerder van { $name } moet het goedkeuren voordat je { $service } kunt openen.
waiting-for-apps = Je account { $email } is klaar. Een beheerder van { $name } moet het goedkeuren voordat je de apps kunt openen.
waiting-mail = Je krijgt een e-mail zodra dat is gebeurd.
waiting-support = Voor vragen: <support>{ $label }</support>
waiting-check = Opnieuw controleren
waiting-account = Je account

enter-title = Nog één stap
enter-needs-factor = Voor deze pagina heb je een toegangssleutel of een code uit een authenticator-app nodig.
enter-needs-factor-for = Voor deze pagina van { $service } heb je een toegangssleutel of een code uit een authenticator-app nodig.
enter-add-factor = Je account { $email } heeft nog geen van beide. Voeg er een toe en ga daarna door.
enter-unconfirmed = Je hebt er een toegevoegd, maar nog niet bevestigd. Open de link in de e-mail die we naar { $email } hebben gestuurd.
enter-bad-link = Deze link heeft een ongeldige waarde voor { $name }. Open de gewenste pagina opnieuw.
enter-to-security = Naar je inlogmethoden

ask-verify-title = Bevestig je e-mailadres
ask-verify-why = We sturen je een e-mail waarmee je aantoont dat het adres van jou is.
ask-recover-why = Ben je je wachtwoord vergeten? We sturen je een e-mail om een nieuw wachtwoord in te stellen.
ask-recover-no-mail = Een beheerder kan je een link geven om een nieuw wachtwoord in te stellen, ook als je je toegangssleutel of je telefoon kwijt bent.
ask-no-mail = Een beheerder kan dit voor je doen.
ask-send = E-mail sturen

code-title = Kijk in je inbox
code-sent = { $purpose ->
    [sign_up] We hebben een e-mail gestuurd naar <strong>{ $email }</strong> om je account te maken.
    [recover] We hebben een e-mail gestuurd naar <strong>{ $email }</strong> om een nieuw wachtwoord in te stellen.
    [change_email] We hebben een e-mail gestuurd naar <strong>{ $email }</strong> om dit als je adres in te stellen.
    [confirm_factor] We hebben een e-mail gestuurd naar <strong>{ $email }</strong> om je nieuwe toegangssleutel of app te bevestigen.
   *[verify_email] We hebben een e-mail gestuurd naar <strong>{ $email }</strong> om te bevestigen dat jij het bent.
}
code-sent-by-username = Als er een account is met de gebruikersnaam <strong>{ $name }</strong>, hebben we naar het bijbehorende adres een e-mail gestuurd om een nieuw wachtwoord in te stellen.
code-label = Code uit de e-mail
code-instead-of-link = Of vul de code uit de e-mail in
code-hint = { $digits } cijfers. Staat er geen code in de e-mail, open dan de link.
code-continue = Doorgaan
code-open-link = Open de link in de e-mail om door te gaan.
code-delay = Het kan een paar minuten duren. Kijk ook in je spammap.
code-send-again = Opnieuw sturen
code-wrong-address = Verkeerd adres? <again>Opnieuw invullen</again>
code-wrong-username = Verkeerde gebruikersnaam? <again>Opnieuw invullen</again>
code-not-now = Niet nu
code-malformed = Vul de { $digits } cijfers uit de e-mail in.
code-wrong = Deze code is onjuist. Gebruik de code uit de nieuwste e-mail of open de link daarin.
code-expired = Deze code werkt niet meer: hij is tien minuten geldig, en alleen in de browser waarin hij is aangevraagd. Open de link in de e-mail of vraag een nieuwe aan.
code-used-up = Deze code is te vaak geprobeerd. Open de link in de e-mail of vraag een nieuwe aan.
code-links-only = Er zijn te veel onjuiste codes ingevuld. Open in plaats daarvan de link in de e-mail.
code-unknown = Deze browser wacht niet op een code. Heb je een e-mail aangevraagd, open dan de link daarin.
code-done-title = Deze stap is afgerond
code-done = De link of de code uit de e-mail aan <strong>{ $email }</strong> is gebruikt.
code-done-sign-in = Log in om in deze browser door te gaan.

link-confirm-title = { $purpose ->
    [change_email] Wijzig je e-mailadres
   *[verify_email] Bevestig je e-mailadres
}
link-confirm-why = { $purpose ->
    [change_email] Voortaan log je in met dit adres.
   *[verify_email] Dit adres is van jou. Ben je bezig iets aan je account te wijzigen, dan bevestig je hiermee ook dat jij het bent. Heb je de e-mail niet aangevraagd, verlaat dan deze pagina: mogelijk heeft iemand anders deze browser gebruikt.
}
link-confirm-button = { $purpose ->
    [change_email] Adres wijzigen
   *[verify_email] Adres bevestigen
}
link-invalid-title = Deze link werkt niet
link-invalid-factor = De link is al gebruikt, of de toegangssleutel of app die ermee wordt bevestigd is verwijderd of vervangen.
link-invalid-factor-next = Op de pagina Beveiliging zie je wat je hebt ingesteld.
link-invalid-security = Pagina Beveiliging openen
link-invalid-why = De link is al gebruikt of verlopen. Misschien is hij vervangen door een nieuwere link.
link-invalid-ask-again = Vraag een nieuwe aan. Heb je de link al eerder gebruikt, log dan gewoon in.
link-invalid-next = Heb je een account, log dan in: misschien is alles al geregeld. Voor een nieuwe link herhaal je de stap waarmee je deze link kreeg, of vraag je het aan degene die je heeft uitgenodigd.
link-invalid-new = Nieuwe link aanvragen
link-other-title = Deze link is voor een ander account
link-other-as = Je bent ingelogd als <strong>{ $email }</strong>.
link-other-next = Log uit en log daarna in op het account waar deze link bij hoort. De link blijft geldig.

link-password-title = Stel een wachtwoord in
link-password-effect = { $has_second_factor ->
    [true] Deze link werkt één keer. Hij beëindigt alle andere sessies en alle tokens van dit account. Log daarna in met het nieuwe wachtwoord en gebruik je toegangssleutel, je app of een herstelcode.
   *[false] Deze link werkt één keer. Hij beëindigt alle andere sessies en alle tokens van dit account. Daarna ben je hier ingelogd.
}
link-password-button = Wachtwoord instellen
link-admin-title = Maak de eerste beheerder
link-admin-why = Er is nog geen beheerder. Dit account wordt de eerste.
link-admin-has-account = Heb je je al geregistreerd, vul dan het adres en het wachtwoord van je account in.
link-admin-once = Deze link werkt één keer, en alleen zolang er geen beheerder is.
link-admin-own-password = Wachtwoord van je account
link-admin-become = Beheerder worden
link-admin-create = Beheerdersaccount maken
link-admin-other-password = Bij dit adres hoort al een account met een ander wachtwoord.

recover-title = Stel een nieuw wachtwoord in
recover-first-title = Kies je wachtwoord
recover-welcome = Welkom bij { $name }
recover-first-for = Kies een wachtwoord voor <strong>{ $email }</strong>
recover-effect = { $keeps_factor ->
    [true] Hiermee beëindig je alle andere sessies en verwijder je toegangstokens, toegangssleutels en authenticator-apps, behalve de toegangssleutel of app die je hier gebruikt. Je kunt ze daarna opnieuw toevoegen. In sommige apps blijf je mogelijk wel ingelogd.
   *[false] Hiermee beëindig je alle andere sessies en verwijder je toegangstokens, toegangssleutels en authenticator-apps. Je kunt ze daarna opnieuw toevoegen. In sommige apps blijf je mogelijk wel ingelogd.
}
recover-codes-kept = Je herstelcodes blijven geldig, tenzij je er hier een gebruikt. Dan worden al je toegangssleutels, je app en de overige codes verwijderd, en gaat tweestapsverificatie uit.
recover-codes-removed = Ook je herstelcodes worden verwijderd.
recover-new-password = Nieuw wachtwoord
recover-code = Code
recover-code-hint = Uit je authenticator-app, of een van je herstelcodes.
recover-button = Wachtwoord instellen
recover-with-passkey = Instellen met je toegangssleutel
recover-use-code = Liever een code gebruiken
recover-use-passkey = Toegangssleutel i.p.v. code
recover-lost-all = Je apparaat en je codes kwijt? Een beheerder kan tweestapsverificatie resetten.

## The second step of a sign-in, and confirming that it is you.

passkey-use = Toegangssleutel gebruiken
passkey-needs-script = Voor toegangssleutels is JavaScript nodig, en dat staat uit in deze browser.
passkey-known = Op dit apparaat staat al een toegangssleutel voor je.
factor-not-now = Niet nu

second-step-service = om door te gaan naar <strong>{ $service }</strong>
second-step-app-code = Code uit je authenticator-app
second-step-recovery-code = Herstelcode
second-step-recovery-hint = Je hebt deze codes bewaard toen je tweestapsverificatie instelde. Elke code werkt één keer.
second-step-passkey = Dit account heeft een toegangssleutel. Je apparaat vraagt om je vingerafdruk, je gezicht of de pincode van het apparaat.
second-step-use-app = Liever je authenticator-app gebruiken
second-step-no-codes = Geen codes meer? Een beheerder kan tweestapsverificatie resetten.
second-step-lost = Apparaat kwijt? <recovery>Gebruik een herstelcode</recovery>
second-step-lost-without-codes = Apparaat kwijt? Een beheerder kan tweestapsverificatie resetten.
second-step-wrong-passkey = Deze toegangssleutel is niet geaccepteerd. Probeer het opnieuw of kies een andere manier.
second-step-wrong-app-code = Deze code is onjuist of al gebruikt. De app toont elke 30 seconden een nieuwe.
second-step-wrong-recovery-code = Deze herstelcode is onjuist of al gebruikt. Elke code werkt één keer.

confirm-title = Bevestig dat jij het bent
confirm-to-continue = Bevestig dat jij het bent om door te gaan
confirm-to-continue-to = Bevestig dat jij het bent om door te gaan naar { $service }
confirm-to-change-email = Bevestig dat jij het bent om je e-mailadres te wijzigen
confirm-to-set-password = Bevestig dat jij het bent om een nieuw wachtwoord in te stellen
confirm-to-delete-account = Bevestig dat jij het bent om je account te verwijderen
confirm-to-add-app = Bevestig dat jij het bent om een authenticator-app toe te voegen
confirm-to-add-passkey = Bevestig dat jij het bent om een toegangssleutel toe te voegen
confirm-to-remove-app = Bevestig dat jij het bent om je authenticator-app te verwijderen
confirm-to-remove-passkey = Bevestig dat jij het bent om de toegangssleutel “{ $name }” te verwijderen
confirm-to-remove-lost = Bevestig dat jij het bent om te verwijderen wat je kwijt bent
confirm-to-make-codes = Bevestig dat jij het bent om nieuwe herstelcodes te maken
confirm-to-choose-second-step = { $demanded ->
    [true] Bevestig dat jij het bent om tweestapsverificatie aan te zetten
   *[false] Bevestig dat jij het bent om tweestapsverificatie uit te zetten
}
confirm-to-connect = Bevestig dat jij het bent om een extern account te koppelen
confirm-to-disconnect = Bevestig dat jij het bent om je { $provider }-account te ontkoppelen
confirm-to-make-token = Bevestig dat jij het bent om een token te maken
confirm-to-make-key = Bevestig dat jij het bent om een app-sleutel te maken
confirm-to-make-guest-link = Bevestig dat jij het bent om een gastlink te maken
confirm-to-end-key = Bevestig dat jij het bent om de app-sleutel “{ $name }” te beëindigen
confirm-to-end-guest-link = Bevestig dat jij het bent om de gastlink “{ $name }” te beëindigen
confirm-to-end-token = Bevestig dat jij het bent om het token “{ $name }” te beëindigen
confirm-to-invite = Bevestig dat jij het bent om iemand uit te nodigen
confirm-to-withdraw = Bevestig dat jij het bent om een uitnodiging in te trekken
confirm-to-change-group = Bevestig dat jij het bent om de groep te wijzigen
confirm-to-change-app = Bevestig dat jij het bent om de app te wijzigen
confirm-to-change-access = Bevestig dat jij het bent om toegangsregels te wijzigen
confirm-to-change-settings = Bevestig dat jij het bent om de instellingen te wijzigen
confirm-to-approve = Bevestig dat jij het bent om { $email } goed te keuren
confirm-to-disable = Bevestig dat jij het bent om { $email } uit te schakelen
confirm-to-enable = Bevestig dat jij het bent om { $email } in te schakelen
confirm-to-make-admin = Bevestig dat jij het bent om { $email } beheerder te maken
confirm-to-remove-admin = Bevestig dat jij het bent om de beheerdersrol van { $email } in te trekken
confirm-to-reset-factors = Bevestig dat jij het bent om de toegangssleutels, de app en de codes van { $email } te verwijderen
confirm-to-sign-out-user = Bevestig dat jij het bent om { $email } uit te loggen
confirm-to-recover-user = Bevestig dat jij het bent om { $email } een nieuw wachtwoord te laten instellen
confirm-to-delete-user = Bevestig dat jij het bent om { $email } te verwijderen
confirm-to-set-groups = Bevestig dat jij het bent om de groepen van { $email } te wijzigen
confirm-to-change-user = Bevestig dat jij het bent om het account van { $email } te wijzigen
confirm-why = Dit beschermt { $email } als iemand anders je browser gebruikt.
confirm-code = Code uit je authenticator-app of een herstelcode
confirm-password = Wachtwoord
confirm-continue = Doorgaan
confirm-with-provider = Doorgaan met { $provider }
confirm-by-mail = Je kunt het ook bevestigen met een link in een e-mail aan { $email }.
confirm-send-mail = E-mail sturen
confirm-use-code = Bevestigen met de code
confirm-mailed = We hebben een e-mail gestuurd naar { $email }. Open de link daarin in deze browser en ga daarna hier door.
confirm-no-password = Dit account heeft nog geen wachtwoord. Stel er een in via een link die je van een beheerder krijgt, en bevestig daarmee dat jij het bent.
confirm-no-password-command = Op de server toont deze opdracht de link: <code>{ $command }</code>
confirm-wrong-password = Dit is niet je wachtwoord.
confirm-wrong-code = Deze code is onjuist of al gebruikt.
confirm-wrong-passkey = Deze toegangssleutel is niet geaccepteerd.

confirm-factor-title = { $step ->
    [true] Zet tweestapsverificatie aan
   *[false] Bevestig je toegangssleutel
}
confirm-factor-explained = { $step ->
    [true] Voortaan heb je om in te loggen ook de toegangssleutel of de app nodig die je net hebt toegevoegd. Heb je niets toegevoegd, dan kent iemand anders je wachtwoord: verlaat deze pagina en wijzig het.
   *[false] Daarna telt hij als twee factoren en blijft hij behouden als je je wachtwoord wijzigt. Heb je er geen toegevoegd, dan kent iemand anders je wachtwoord: verlaat deze pagina en wijzig het.
}
confirm-factor-code = Code uit je nieuwe app of een nieuwe herstelcode
confirm-factor-code-hint = Elke code werkt één keer. Toont je app nog de code die je al hebt ingevoerd, wacht dan op de volgende.
confirm-factor-submit = Bevestigen
confirm-factor-with-passkey = Bevestig met nieuwe toegangssleutel

## Passwords, passkeys, authenticator apps and recovery codes of an account.

offer-title = Log de volgende keer sneller in
offer-explained = Met een toegangssleutel log je in met je vingerafdruk, je gezicht of de pincode van dit apparaat. Je wachtwoord blijft werken.
offer-accept = Toegangssleutel maken
offer-effects = Maak hem alleen op een apparaat dat van jou is. Je wordt daarbij eenmalig uitgelogd op je andere apparaten.
offer-confirm = Open daarna de link die we je per e-mail sturen. Tot die tijd is de toegangssleutel niet bevestigd en wordt hij verwijderd als er een nieuw wachtwoord wordt ingesteld.
offer-decline = Nee, bedankt. Doorgaan
offer-decline-to = Nee, bedankt. Doorgaan naar { $service }

lost-title = Ben je je apparaat kwijt?
lost-codes-left = { $count ->
    [0] Je bent ingelogd met je laatste herstelcode.
    [one] Je bent ingelogd met een herstelcode. Je hebt nog 1 code.
   *[other] Je bent ingelogd met een herstelcode. Je hebt nog { $count } codes.
}
lost-choose = Kies wat je kwijt bent, zodat niemand anders het kan gebruiken.
lost-device = { $kind ->
    [passkey] Toegangssleutel <strong>{ $name }</strong>, toegevoegd op { $added }
   *[totp] <strong>Authenticator-app</strong>, toegevoegd op { $added }
}
lost-replace = Vervang door nieuwe toegangssleutel
lost-remove = Alleen verwijderen
lost-remove-hint = { $required ->
    [true] Er moet één toegangssleutel of app overblijven. Je kunt ook <app>een nieuwe authenticator-app instellen</app>.
   *[false] Als je je laatste toegangssleutel of app alleen verwijdert, gaat tweestapsverificatie uit. Je kunt ook <app>een nieuwe authenticator-app instellen</app>.
}
lost-nothing-chosen = Kies eerst wat je kwijt bent.
lost-nothing = Ik ben niets kwijt, doorgaan
lost-nothing-to = Ik ben niets kwijt, doorgaan naar { $service }

security-title = Beveiliging
security-continue-to = Doorgaan naar { $service }
security-did-password = Je wachtwoord is gewijzigd en je andere sessies zijn beëindigd.
security-did-disconnected = Je wachtwoord is gewijzigd en je andere sessies zijn beëindigd. Je externe accounts zijn ontkoppeld: koppel ze opnieuw als je ermee inlogt. De groepen uit die accounts komen terug zodra je er weer mee inlogt.
security-did-added = Je kunt er voortaan mee inloggen. Je andere sessies zijn beëindigd.
security-did-removed = De inlogmethode is verwijderd en je andere sessies zijn beëindigd.
security-did-chosen = Je keuze is opgeslagen en je andere sessies zijn beëindigd.
security-did-mail = We hebben je een e-mail gestuurd. Open de link daarin om af te ronden.
security-did-confirmed = De inlogmethode is bevestigd en telt vanaf nu mee.
security-did-confirm-nothing = Er is niets te bevestigen: wat je had toegevoegd, is verwijderd.
security-did-shown = Deze codes zijn eenmalig getoond. Maak nieuwe als je ze niet hebt bewaard.
security-did-proved = Bedankt. Vul nu het nieuwe wachtwoord in.
security-did-recovered = Je wachtwoord is ingesteld. Je toegangssleutels, je app en je herstelcodes zijn verwijderd, dus tweestapsverificatie staat uit. Voeg opnieuw een toegangssleutel of app toe.
security-did-expired = Dat duurde te lang. Begin opnieuw.
security-factor-required = { $name } vereist een tweede manier om te bevestigen wie je bent. Voeg een toegangssleutel of een authenticator-app toe om door te gaan.
security-mail-title = Nog één stap
security-mail-passkey = Je kunt al inloggen met je nieuwe toegangssleutel. Open de link in de e-mail aan { $email } om hem te behouden als je wachtwoord verandert en hem voor tweestapsverificatie te gebruiken.
security-mail-second-step = Open de link in de e-mail die we naar { $email } hebben gestuurd. Vanaf dan telt wat je hebt toegevoegd mee en is je wachtwoord alleen niet meer genoeg.
security-mail-again = E-mail opnieuw sturen
security-mail-missing = Komt er geen e-mail, vraag een beheerder dan om een link om een nieuw wachtwoord in te stellen. Wat je direct daarna toevoegt, telt meteen mee.
security-next-title = De volgende keer dat je inlogt
security-next-plain = { $password ->
    [true] Je wachtwoord is genoeg.
   *[false] Je hebt geen wachtwoord en geen toegangssleutel. Voeg een van beide toe, zodat je hier altijd kunt inloggen.
}
security-next-passkey = { $password ->
    [true] Gebruik een toegangssleutel of je wachtwoord. Een van beide is genoeg.
   *[false] Gebruik een toegangssleutel. Je andere inlogmethoden werken ook zonder.
}
security-next-demanded-passkey = { $app ->
    [true] Een toegangssleutel is genoeg. Na je wachtwoord heb je ook een toegangssleutel of een code uit je app nodig.
   *[false] Een toegangssleutel is genoeg. Je wachtwoord alleen is niet genoeg: op een apparaat zonder toegangssleutel heb je ook een herstelcode nodig.
}
security-next-demanded-app = Na je wachtwoord heb je een code uit je authenticator-app nodig.
security-step-on = Tweestapsverificatie aan
security-step-off = Tweestapsverificatie uit
security-step-explained = Met tweestapsverificatie kan iemand die achter je wachtwoord komt, toch niet inloggen. Je hebt dan op elk apparaat een toegangssleutel of een herstelcode nodig.
security-step-demand = Tweestapsverificatie aanzetten
security-step-end = Tweestapsverificatie uitzetten
security-step-end-question = Je kunt dan met alleen je wachtwoord inloggen, en iedereen die het kent kan dat ook. Al je andere sessies worden beëindigd.
security-step-end-yes = Ja, uitzetten
security-step-by-policy = { $name } vereist tweestapsverificatie.
security-step-impossible = Voor tweestapsverificatie na het wachtwoord moet je een toegangssleutel of een authenticator-app toevoegen en bevestigen.
security-added = Toegevoegd op { $added }
security-added-used = Toegevoegd op { $added }, laatst gebruikt op { $used }
security-unconfirmed = Niet bevestigd
security-remove = Verwijderen
security-remove-yes = Ja, verwijderen
security-passkeys-title = Toegangssleutels
security-passkeys-explained = Log in met je vingerafdruk, je gezicht of de pincode van je apparaat. Een toegangssleutel vervangt het wachtwoord en de code. Hij is niet te raden en neppagina’s kunnen hem niet stelen.
security-passkey-add = Toegangssleutel toevoegen
security-passkey-required = Je hebt hem hier nodig. Wil je hem verwijderen, voeg dan eerst een andere toegangssleutel of een app toe.
security-passkey-remove-question = Je kunt dan niet meer inloggen met deze toegangssleutel. Al je andere sessies worden beëindigd.
security-app-title = Authenticator-app
security-app-explained = Een app op je telefoon toont elke 30 seconden een nieuwe code. Die vul je in na je wachtwoord.
security-app-add = Authenticator-app toevoegen
security-app-move = Overstappen op andere app
security-app-required = Je hebt de app hier nodig. Wil je hem verwijderen, voeg dan eerst een toegangssleutel toe.
security-app-remove-question = Je kunt dan niet meer inloggen met codes uit deze app. Al je andere sessies worden beëindigd.
security-codes-title = Herstelcodes
security-codes-explained = Als je je apparaat kwijtraakt, vervangt elk van deze codes het één keer bij tweestapsverificatie.
security-codes-few = Je hebt nog maar een paar codes. Maak nieuwe voordat je ze nodig hebt.
security-codes-none = Je hebt geen codes. Maak ze voordat je ze nodig hebt.
security-codes-left = Resterende codes: { $count }, gemaakt op { $made }
security-codes-new = Nieuwe codes maken
security-codes-new-question = Je huidige codes werken dan niet meer.
security-codes-new-yes = Ja, nieuwe codes maken
security-providers-title = Externe accounts
security-providers-explained = Log in met een account dat je al hebt.
security-connected = Gekoppeld op { $connected }
security-connected-used = Gekoppeld op { $connected }, laatst gebruikt op { $used }
security-provider-connect = { $provider } koppelen
security-provider-remove-question = { $waiting ->
    [true] Je kunt dan niet meer inloggen met dit { $provider }-account. Al je andere sessies worden beëindigd, en inlogmethoden die je nog niet per e-mail hebt bevestigd, worden verwijderd.
   *[false] Je kunt dan niet meer inloggen met dit { $provider }-account. Al je andere sessies worden beëindigd.
}
security-password-title = Wachtwoord
security-password-explained = { $password ->
    [true] Een nieuw wachtwoord beëindigt al je andere sessies.
   *[false] Je logt in zonder wachtwoord. Als je er een instelt, worden al je andere sessies beëindigd.
}
security-password-disconnects = Ook worden je externe accounts ontkoppeld. Je kunt ze daarna opnieuw koppelen. De groepen uit die accounts komen terug zodra je er weer mee inlogt.
security-password-removes = Ook worden inlogmethoden verwijderd die je nog niet per e-mail hebt bevestigd.
security-password-keeps = Je andere toegangssleutels blijven behouden: verwijder elke toegangssleutel die je niet kent.
security-password-current = Huidig wachtwoord
security-password-in-directory = Je wachtwoord is dat uit de directory van je organisatie. Wijzig het daar.
security-password-new = Nieuw wachtwoord
security-password-change = Wachtwoord wijzigen
security-password-set = Wachtwoord instellen
security-password-end-tokens = { $count ->
    [one] Ook mijn token, app-sleutel of gastlink beëindigen: wie er gebruik van maakt, verliest de toegang
   *[other] Ook mijn { $count } tokens, app-sleutels en gastlinks beëindigen: wie ze gebruikt, verliest de toegang
}
security-wrong-password = Dit is niet je huidige wachtwoord.

new-passkey-explained = Je apparaat vraagt om je vingerafdruk, je gezicht of de pincode van het apparaat. Niets daarvan verlaat het apparaat.
new-passkey-next-time = { $compulsory ->
    [true] De volgende keer log je in met de toegangssleutel. Een wachtwoord alleen is niet genoeg.
   *[false] De volgende keer log je in met de toegangssleutel. Op andere apparaten log je in zoals voorheen.
}
new-passkey-name = Naam
new-passkey-name-hint = Om je toegangssleutels uit elkaar te houden, bijvoorbeeld: telefoon
new-passkey-submit = Toegangssleutel maken
new-passkey-unsupported = Zie je geen knop, dan ondersteunt deze browser geen toegangssleutels. <app>Voeg dan een authenticator-app toe</app>

new-app-next-time = Vanaf dan heb je na je wachtwoord een code uit de app nodig.
new-app-replaces = Deze app vervangt je huidige app. De codes van de oude app werken dan niet meer.
new-app-scan = Scan deze code met een authenticator-app. Veel wachtwoordmanagers kunnen dit ook.
new-app-qr = QR-code voor je authenticator-app
new-app-here = Staat de app op dit apparaat? <open>Open hem hier</open> of vul deze sleutel in:
new-app-wait = Wacht tot je app de volgende code toont. Toont de app geen code voor deze site, <again>begin dan opnieuw</again>.
new-app-code = Code die de app nu toont
new-app-submit = App toevoegen

recovery-codes-title = Je herstelcodes
recovery-codes-explained = Ze vervangen bij tweestapsverificatie een apparaat dat je kwijt bent. Elke code werkt één keer. <strong>Ze worden alleen nu getoond.</strong>
recovery-codes-owner = { $name }, { $email }
recovery-codes-save = Bewaar ze in je wachtwoordmanager of druk deze pagina af.
recovery-codes-wait = Nog één stap: open de link in de e-mail die we naar { $email } hebben gestuurd.
recovery-codes-saved = Ik heb ze bewaard

## The other pages of one's own account.

account-title = Je account

account-tab-profile = Profiel
account-tab-security = Beveiliging
account-tab-sessions = Sessies
account-tab-apps = Apps
account-tab-tokens = Tokens

account-home-welcome-name = Welkom, { $name }
account-home-welcome = Welkom
account-home-lead = Je bent ingelogd op elke server die deze sessie deelt.
account-home-waits = Je account wacht op goedkeuring. Zodra een beheerder het heeft goedgekeurd, kun je de diensten openen waarvoor je hier inlogt.
account-home-name = Naam
account-home-email = E-mail
account-home-to-demo = Naar de demo

account-profile-waits = Je account wacht op goedkeuring. Deze pagina kun je al gebruiken. Zodra een beheerder je account heeft goedgekeurd, kun je de diensten openen waarvoor je hier inlogt.
account-profile-name = Naam
account-profile-unsaved = Je moest opnieuw inloggen, dus je naam is nog niet opgeslagen. Controleer je naam en sla hem op.
account-profile-save-names = Namen opslaan
account-profile-details = Gegevens
account-profile-username-hint = Je kunt ermee inloggen.
account-profile-fixed = Een beheerder kan dit wijzigen.
account-profile-in-directory = Je naam en e-mailadres komen uit de directory van je organisatie. Wijzig ze daar.
account-profile-save-details = Gegevens opslaan

account-email = E-mailadres
account-email-confirmed = Bevestigd
account-email-unconfirmed = Niet bevestigd
account-email-confirm = Dit adres is nog niet bevestigd, dus diensten zien het niet. <send>Bevestigingsmail sturen</send>
account-email-admin-confirms = Diensten zien je adres zodra een beheerder heeft bevestigd dat het van jou is.
account-email-hint = { $mail ->
    [true] Hiermee log je in. We mailen je een link om een nieuw adres te bevestigen.
   *[false] Hiermee log je in.
}
account-email-change = Adres wijzigen

account-data = Je gegevens
account-data-hint = Je bent lid sinds { $date }. Het bestand bevat de gegevens van je account, maar niet het logboek van je activiteit. Diensten bewaren hun eigen gegevens.
account-data-download = Je gegevens downloaden

account-delete = Account verwijderen
account-delete-question = Hiermee verwijder je je account en beëindig je al je sessies en tokens. Dit kan niet ongedaan worden gemaakt.
account-delete-which = Je verwijdert het account { $email }.
account-delete-yes = Ja, mijn account verwijderen

account-deleted = Je account is verwijderd
account-deleted-lead = Je bent overal uitgelogd. In sommige apps blijf je mogelijk wel ingelogd. Diensten die je hebt gebruikt, bewaren mogelijk zelf gegevens: vraag ze die te verwijderen.
account-deleted-to-start = Naar de startpagina

account-connect-title = Account koppelen
account-connect-question = Je { $provider }-account koppelen?
account-connect-effect = Voortaan kun je daarmee inloggen als { $email }. Je andere sessies worden beëindigd. Ga alleen door als dit account bij { $provider } van jou is.
account-connect = Koppelen
account-connect-not-now = Niet nu

account-sessions = Waar je bent ingelogd
account-sessions-hint = Beëindig elke sessie die je niet herkent en <change>wijzig daarna je wachtwoord</change>.
account-sessions-short-for-roles = Accounts met een rol, zoals dit account, krijgen hier altijd een korte sessie, ook met ‘Ingelogd blijven op dit apparaat’.
account-sessions-current = Deze sessie
account-sessions-end-others = Alle andere beëindigen
account-sessions-end-question = Hiermee log je overal uit, behalve hier. In sommige apps blijf je mogelijk wel ingelogd.
account-sessions-end-yes = Ja, beëindigen

account-apps-title = Gekoppelde apps
account-apps = Apps die weten wie je bent
account-apps-none = Geen gekoppelde apps
account-apps-hint = Bij deze apps heb je met dit account ingelogd. Als je de toegang van een app beëindigt, blijf je daar mogelijk ingelogd tot de eigen sessie van die app eindigt. Je kunt er altijd opnieuw inloggen.
account-apps-current = Deze sessie
account-apps-since = { $offline ->
    [true] Sinds { $date }, ook als je bent uitgelogd
   *[false] Sinds { $date }
}
account-apps-receives = Ontvangt
account-apps-end = Toegang van { $app } beëindigen
account-apps-none-hint = Hier verschijnen de apps waarbij je met dit account inlogt.

account-tokens = Je tokens
account-tokens-none = Nog geen tokens
account-tokens-new = { $kind ->
    [key] Je nieuwe app-sleutel
    [guest_link] Je nieuwe gastlink
   *[token] Je nieuwe token
}
account-tokens-copy = Kopieer dit nu: het wordt maar één keer getoond.
account-tokens-hint = Met tokens kunnen programma’s zonder je wachtwoord namens jou handelen. Een token is geldig tot het verloopt of tot je het beëindigt. Als je je wachtwoord wijzigt, kies je of je tokens ook worden beëindigd. Reset je je wachtwoord via een link, dan worden ze beëindigd.
account-tokens-until = Voor { $scopes }, tot { $date }
account-tokens-endless = Voor { $scopes }, zonder einddatum
account-tokens-used = Gemaakt op { $created }, laatst gebruikt op { $used }
account-tokens-unused = Gemaakt op { $created }, nooit gebruikt
account-tokens-end = { $kind ->
    [key] App-sleutel { $name } beëindigen
    [guest_link] Gastlink { $name } beëindigen
   *[token] Token { $name } beëindigen
}
account-tokens-create-title = Token maken
account-tokens-name = Naam
account-tokens-valid-for = Geldigheid
account-tokens-year = een jaar
account-tokens-never = tot ik het beëindig
account-tokens-scopes = Wat mag het doen?
account-tokens-scope-profile = Zien wie je bent
account-tokens-scope-sessions = Je sessies bekijken en beëindigen
account-tokens-scope-admin = Als beheerder handelen
account-tokens-scope-settings = Instellingen, groepen en apps wijzigen
account-tokens-scope-people = Accounts van mensen beheren, voor zover je rol dat toestaat
account-tokens-scope-read-settings = Instellingen, groepen en apps lezen
account-tokens-scope-activity = Het auditlogboek lezen
account-tokens-create = Token maken

account-keys = App-sleutels
account-keys-hint = Een app-sleutel is bedoeld voor een telefoon-app of programma dat de inlogpagina niet kan tonen. Hij opent één app voor je, en verder niets.
account-keys-how = Vraagt het programma om een gebruikersnaam en wachtwoord, vul dan een willekeurige naam in en deze app-sleutel als wachtwoord. Kun je een header toevoegen, noem die dan Sojourn-Token, met deze app-sleutel als waarde.
account-keys-create-title = App-sleutel maken
account-keys-only = Adres van de app
account-keys-only-hint = Bijvoorbeeld photos.example.com, of files.example.com/dav voor alleen dat deel.
account-keys-name-hint = Waar je hem gebruikt, zoals “Mijn telefoon”.
account-keys-create = App-sleutel maken

account-guest-links = Gastlinks
account-guest-links-hint = Met een gastlink kunnen mensen zonder account een pagina bekijken die jij kunt openen. Als je de link beëindigt, verliezen ze meteen de toegang.
account-guest-links-how = Stuur hem alleen naar mensen die de pagina mogen zien: iedereen die de link heeft, kan hem gebruiken.
account-guest-links-left = { $count ->
    [0] Niet meer te gebruiken. Gasten die de link hebben geopend, hebben nog steeds toegang.
    [one] Nog { $count } van de { $all } keer te gebruiken
   *[other] Nog { $count } van de { $all } keer te gebruiken
}
account-guest-links-create-title = Gastlink maken
account-guest-links-url = Adres van de pagina
account-guest-links-url-hint = Kopieer het uit je browser. Gasten kunnen ook alles openen wat eronder valt, zoals /2026/may onder /2026. Wat na een ? of # staat, beperkt hen niet.
account-guest-links-also = Andere delen van de app
account-guest-links-also-hint = Heeft de pagina afbeeldingen of stijlen uit andere delen nodig, noem die delen dan, zoals /assets /images.
account-guest-links-uses = Hoe vaak mag de link worden gebruikt?
account-guest-links-uses-hint = Elk gebruik geeft één browser toegang, tot de link verloopt.
account-guest-links-name-hint = Gasten zien deze naam niet.
account-guest-links-create = Gastlink maken

guest-title = Er is een pagina met je gedeeld
guest-lead = Met deze link kun je tot { $date } zonder account een pagina op { $host } openen.
guest-uses = { $count ->
    [one] De link kan nog één keer worden gebruikt. Open hem in de browser waarin je de pagina wilt bekijken.
   *[other] De link kan nog { $count } keer worden gebruikt.
}
guest-open = Pagina openen
guest-again = Heb je deze link al eerder in deze browser gebruikt? <page>Direct naar de pagina</page>
guest-used-title = Deze link is opgebruikt
guest-used-text = Hij kan geen andere browser meer toegang geven. Vraag de afzender om een nieuwe.
guest-invalid-title = Deze link werkt niet
guest-invalid-text = Hij is verlopen, beëindigd of onvolledig. Vraag de afzender om een nieuwe.

account-did-details = Je gegevens zijn opgeslagen.
account-did-names = Je naam is opgeslagen.
account-did-address = Je e-mailadres is gewijzigd in { $email }.
account-did-email = Je e-mailadres is bevestigd.
account-did-proved = Bedankt. Voer nu het nieuwe e-mailadres in.
account-did-end-session = De sessie is beëindigd.
account-did-end-others = Al je andere sessies zijn beëindigd.
account-did-gone = De sessie was al beëindigd.
account-did-end-app = De app heeft geen toegang meer tot je account.
account-did-shown = Nieuwe tokens, app-sleutels en gastlinks worden maar vijf minuten getoond. Heb je de waarde niet bewaard, beëindig die dan en maak een nieuwe.
account-did-end-token = Het token is niet meer geldig.
account-did-end-key = De app-sleutel is niet meer geldig.
account-did-end-guest-link = De gastlink is niet meer geldig en de gasten hebben geen toegang meer.

account-wrong-lifetime = Kies een van de aangeboden perioden.

## The pages of administrators.

admin-history-deleted-admin = een beheerder van wie het account is verwijderd
admin-history-operator = een opdracht op een node
admin-history-approved = Goedgekeurd
admin-history-verified = Goedgekeurd en adres bevestigd
admin-history-disabled = Uitgeschakeld
admin-history-enabled = Ingeschakeld
admin-history-made-admin = Beheerdersrechten toegekend
admin-history-removed-admin = Beheerdersrechten ingetrokken
admin-history-reset-factors = Toegangssleutels, apps en codes verwijderd
admin-history-ended-sessions = Alle sessies beëindigd
admin-history-ended-session = Eén sessie beëindigd
admin-history-groups = Groepen gewijzigd
admin-history-details = Gegevens gewijzigd
admin-history-email = Adres gewijzigd
admin-history-password = Wachtwoord ingesteld
admin-history-link = Link voor nieuw wachtwoord gemaakt

## The start page with the apps.

start-title = Apps
start-heading = Je apps
start-waiting = Je account wacht op goedkeuring. Zodra een beheerder het heeft goedgekeurd, kun je hier apps openen.
start-no-apps = Er zijn nog geen apps voor je account.
start-how-to-add = Apps verschijnen hier als je <add>ze toevoegt</add> of als toegangsregels hun hosts noemen.

## Signing in to apps, and what a proxy shows instead of a service.

oauth-consent-title = App toestaan
oauth-consent-heading = Doorgaan naar { $app }?
oauth-consent-lead = { $app } wil weten wie je bent. Je bent ingelogd als <strong>{ $email }</strong>.
oauth-consent-receives = De app ontvangt:
oauth-consent-native = Je gaat door in een app op dit apparaat. Sta dit alleen toe als je daar net zelf bent begonnen met inloggen.
oauth-consent-allow = Toestaan
oauth-consent-deny = Niet toestaan
oauth-consent-other-account = Ben jij dit niet? <other>Ander account gebruiken</other>
oauth-scope-openid = Een ID van je account
oauth-scope-profile = Je naam
oauth-scope-email = Je e-mailadres
oauth-scope-groups = Je groepen
oauth-scope-offline = Toegang hiertoe, ook nadat je bent uitgelogd
oauth-refused-title = Deze app kan je niet inloggen
oauth-refused-text = De app die je hierheen stuurde, is niet goed ingesteld. Meld het aan de mensen achter de app.
oauth-denied-title = Geen toegang
oauth-denied-text = Je account heeft geen toegang tot { $app }.
oauth-denied-network = Je kunt { $app } niet openen vanaf het netwerk dat je gebruikt.
oauth-denied-hint = Heb je toegang nodig, vraag het dan een beheerder.
oauth-denied-back = Terug naar { $app }
oauth-continue-at = Je gaat door op { $host }.
oauth-departure-title = Een ogenblik
oauth-continue = Doorgaan
oauth-continue-in-app = Je gaat door in de app.
oauth-signed-out-title = Je bent uitgelogd
oauth-signed-out-text = Je sessie is beëindigd, hier en in de apps die deze sessie gebruiken.
oauth-signed-out-no-way-back = Je kunt deze pagina sluiten. Voor de mensen achter de app: { $why }
oauth-sign-in-again = Opnieuw inloggen
oauth-request-too-long = Het verzoek van de app is te lang.

proxy-signed-in-as = Je bent ingelogd als { $email }.
proxy-to-account = Je account
proxy-to-server = Je apps
proxy-other-account = Ander account gebruiken
proxy-waiting-title = Wachten op goedkeuring
proxy-waiting-explanation = Een beheerder moet je account goedkeuren voordat je deze pagina kunt openen.
proxy-waiting-for-app = Een beheerder moet je account goedkeuren voordat je { $app } kunt openen.
proxy-waiting-advice = Wacht op de goedkeuring en laad deze pagina daarna opnieuw.
proxy-forbidden-title = Geen toegang
proxy-forbidden-explanation = Je hebt geen toegang tot deze pagina.
proxy-forbidden-in-app = Je hebt geen toegang tot deze pagina van { $app }.
proxy-forbidden-advice = Heb je toegang nodig, vraag het dan een beheerder.
proxy-uncovered-explanation = De toegang tot deze pagina is niet ingesteld, dus niemand kan de pagina openen.
proxy-uncovered-advice = Controleer het adres. Klopt het, meld dit dan aan een beheerder: in het logboek van de server staat wat er moet gebeuren.
proxy-network-explanation = Je kunt deze pagina niet openen vanaf het netwerk dat je gebruikt.
proxy-network-advice = Maak verbinding met het netwerk of de VPN van je organisatie en probeer het opnieuw.
proxy-proof-required = Voor deze pagina heb je een tweede factor nodig of moet je kort geleden zijn ingelogd.
proxy-proof-explanation = Je moet eerst bevestigen dat jij het bent, dus wat je hebt ingevuld is niet opgeslagen.
proxy-proof-advice = Wil je behouden wat je hebt ingevuld, open de link dan in een nieuw tabblad en bevestig dat jij het bent. Ga daarna in dit tabblad terug en verstuur het formulier opnieuw.
proxy-sign-in-advice = Daarna kom je hier terug.
proxy-form-explanation = Je bent niet ingelogd, dus wat je hebt ingevuld is niet opgeslagen.
proxy-form-advice = Wil je behouden wat je hebt ingevuld, open de link dan in een nieuw tabblad en log in. Ga daarna in dit tabblad terug en verstuur het formulier opnieuw.
proxy-entry-title = Inloggen is hier niet gelukt
proxy-cookies-explanation = Je browser heeft de cookie die { $host } nodig heeft niet meegestuurd.
proxy-cookies-advice = Sta cookies toe voor deze site en laad de pagina opnieuw. Helpt dat niet, meld het dan aan de mensen achter de site.
proxy-setup-explanation = Je bent ingelogd, maar { $host } is niet ingesteld om dat te accepteren.
proxy-setup-advice = Meld het aan de mensen achter deze site.
proxy-ambiguous-title = Dubbelzinnig verzoek
proxy-ambiguous-advice = Controleer het adres of begin op de startpagina van deze site.
proxy-ambiguous-host = De host van dit adres kan niet met een toegangsregel worden vergeleken.
proxy-ambiguous-path = Het pad van dit adres is dubbelzinnig, dus de toegang is geweigerd.
proxy-upstream-down = { $app } is op dit moment niet bereikbaar.
proxy-upstream-busy = { $app } krijgt op dit moment te veel verzoeken.
proxy-upstream-slow = { $app } deed te lang over het antwoord. Het is niet zeker of je verzoek is uitgevoerd.

## Error pages, and errors that any form can have.

error-invalid-credentials = Ongeldige inloggegevens.
error-wait = Te veel pogingen. Wacht { $duration }.
error-not-signed-in = Niet ingelogd.
error-invalid-token = Het token is ongeldig of verlopen.
error-proof-required = Bevestig wie je bent en probeer het daarna opnieuw.
error-rate-limited = Te veel pogingen. Probeer het over { $seconds } s opnieuw.
error-store-full = De sessieopslag is vol. Er is niets gewijzigd.
error-quota = Je sessies gebruiken al het geheugen dat één IP-adres of account mag gebruiken. Er is niets gewijzigd. Sla minder op, of log uit waar je niet meer ingelogd hoeft te zijn.
error-cut-off = Deze server heeft geen verbinding meer met de andere servers. Je kunt pas weer inloggen, uitloggen of iets wijzigen als de verbinding is hersteld.
error-outcome-unknown = Het is niet bekend of dit is uitgevoerd. Controleer dat voordat je het opnieuw probeert.
error-starting = Deze server wordt gestart: { $reason }.
error-internal = Interne fout. Meld { $id } aan de mensen achter deze server.

error-page-to-start = Naar de startpagina
error-page-sign-in = Inloggen
error-page-retry-in = Probeer het over { $duration } opnieuw.
error-page-retry-soon = Probeer het zo meteen opnieuw.
error-link-title = Deze link werkt niet
error-link-explanation = De link is al gebruikt of verlopen.
error-link-advice = Vraag de afzender om een nieuwe.

error-400-title = Ongeldig verzoek
error-400-explanation = Het verzoek heeft een ongeldige indeling.
error-400-advice = Ga terug en probeer het opnieuw. Helpt dat niet, verwijder dan de cookies van deze site.
error-401-title = Log eerst in
error-401-explanation = Deze pagina is voor mensen die zijn ingelogd.
error-403-title = Niet toegestaan
error-403-explanation = Je hebt geen toestemming om dit te doen.
error-403-advice = Heb je een link van een andere site gevolgd, begin dan op de startpagina van deze site.
error-404-title = Pagina niet gevonden
error-404-explanation = Op dit adres staat geen pagina. Misschien is die verplaatst of is de link al gebruikt.
error-404-advice = Controleer het adres op typfouten.
error-405-title = Methode niet toegestaan
error-405-explanation = Dit adres ondersteunt deze verzoekmethode niet.
error-413-title = Te groot
error-413-explanation = Het verzoek is groter dan deze server accepteert.
error-413-advice = Stuur minder gegevens.
error-415-title = Type niet ondersteund
error-415-explanation = Deze pagina accepteert geen gegevens van dit type.
error-422-title = Ongeldige invoer
error-422-explanation = Een van de waarden die je hebt verstuurd, is niet toegestaan.
error-422-advice = Ga terug en wijzig die waarde.
error-429-title = Te veel pogingen
error-429-explanation = Er zijn te veel pogingen gedaan.
error-429-advice = Wacht even en probeer het opnieuw.
error-431-title = Te veel cookies
error-431-explanation = Je browser stuurt te veel cookies.
error-431-advice = Verwijder de cookies van deze site en van de andere sites op hetzelfde domein.
error-503-title = Tijdelijk niet beschikbaar
error-503-explanation = Dit kon nu niet worden uitgevoerd. Er is niets gewijzigd.
error-503-advice = Probeer het later opnieuw.
error-504-title = Resultaat onbekend
error-504-explanation = De server deed er te lang over. Het is niet zeker of je verzoek is uitgevoerd.
error-504-advice = Controleer dat voordat je het opnieuw probeert.
error-4xx-title = Verzoek geweigerd
error-4xx-explanation = De server heeft dit verzoek geweigerd.
error-4xx-advice = Ga terug en probeer iets anders.
error-5xx-title = Serverfout
error-5xx-explanation = Er is een interne fout opgetreden. Blijft dit gebeuren, meld het dan aan de mensen achter deze site.
error-5xx-advice = Je kunt het opnieuw proberen.

error-cross-site = Dit is verstuurd vanaf een andere site.
error-public-url = Deze pagina is geopend via een adres dat niet overeenkomt met de public_url van de server. Tip voor de mensen achter de server: stel public_url in op het adres dat bezoekers zien.
error-no-page = Op dit adres staat geen pagina.
error-redirect = Het doorverwijsadres is ongeldig.
error-not-done = Niet uitgevoerd: { $reason }
error-not-found = { $kind ->
    [app] App niet gevonden.
    [connected-account] Gekoppeld account niet gevonden.
    [factor] Factor niet gevonden.
    [invitation] Uitnodiging niet gevonden.
    [link] Link niet gevonden.
    [provider] Aanbieder niet gevonden.
    [session] Sessie niet gevonden.
    [token] Token niet gevonden.
    [user] Gebruiker niet gevonden.
   *[other] { $name } niet gevonden.
}
error-outdated-form-title = Er is een ander account ingelogd
error-outdated-form-text = Je bent nu ingelogd als { $email }. De pagina die je gebruikte is daarvoor geopend, dus er is niets gewijzigd.
error-form-not-continued = Je kunt niet doorgaan met dit formulier.

## Why something was not done. The JSON API and the command line show these too, in English.

refusal-fields-missing = Vul alle velden in.
refusal-done-already = Dit is al gedaan, of je account is zojuist gewijzigd. Controleer het en probeer het opnieuw.
refusal-account-changed = Dit account is zojuist gewijzigd. Probeer het opnieuw.
refusal-account-cookie = Hiervoor is ook de accountcookie nodig die bij het inloggen wordt geplaatst. Log opnieuw in om die te krijgen.
refusal-signup-needs-link = Vraag eerst per e-mail een link aan om je hier te registreren.
refusal-email-taken = Er is al een account met dit e-mailadres.
refusal-email-unchanged = Dit is al je e-mailadres.
refusal-email-change-needs-proof = Voeg eerst een toegangssleutel of app toe en bevestig die, of stel een nieuw wachtwoord in via een link per e-mail.
refusal-only-admin = Je bent de enige beheerder. Maak eerst iemand anders beheerder.
refusal-login-unknown = Geen enkel account heeft deze gebruikersnaam, en een e-mailadres moet één @ bevatten.
refusal-first-name-missing = Voer je voornaam in.
refusal-name-too-long = Een naam mag maximaal { $count } tekens hebben.
refusal-name-control = Een naam mag geen besturingstekens bevatten.
refusal-username-missing = Kies een gebruikersnaam.
refusal-username-characters = Een gebruikersnaam mag alleen de letters a tot en met z, cijfers, punten, - en _ bevatten.
refusal-username-first-sign = Een gebruikersnaam mag niet met een punt of - beginnen.
refusal-username-first-letter = Een gebruikersnaam moet met een letter beginnen.
refusal-username-signs = Punten, - en _ mogen alleen tussen letters of cijfers staan, en niet direct na elkaar.
refusal-username-taken = Deze gebruikersnaam is in gebruik of was van iemand anders. Kies een andere.
refusal-username-too-long = Een gebruikersnaam mag maximaal { $count } tekens hebben.
refusal-attribute-fixed = Alleen een beheerder kan dit wijzigen.
refusal-attribute-too-long = { $label } mag maximaal { $count } tekens hebben.
refusal-attribute-number = { $label } moet een getal zijn, zoals 5 of 2.5.
refusal-attribute-boolean = { $label } moet ja of nee zijn.
refusal-attribute-list = { $label } moet een lijst zijn met komma’s tussen de items.
refusal-attribute-json = { $label } moet geldige JSON zijn.
refusal-attribute-control = { $label } mag geen regeleinden of besturingstekens bevatten.
refusal-password-too-short = Het wachtwoord moet minstens { $count } tekens hebben.
refusal-password-too-long = Het wachtwoord mag maximaal { $count } bytes lang zijn.
refusal-password-trivial = Het wachtwoord mag niet uit één herhaald teken of een simpele reeks bestaan.
refusal-password-common = Dit wachtwoord komt te vaak voor: aanvallers proberen het als eerste.
refusal-password-known-words = Het wachtwoord mag niet bestaan uit je e-mailadres of de naam van deze site.
refusal-password-site-name = Dit wachtwoord is te makkelijk te raden: het is weinig meer dan de naam van deze site.
refusal-password-wrong = Het huidige wachtwoord is onjuist.
refusal-password-unchanged = Het nieuwe wachtwoord moet anders zijn dan het huidige.
refusal-password-changed = Het wachtwoord is zojuist gewijzigd. Probeer het opnieuw.
refusal-tokens-full = Een account kan maximaal { $count } tokens, app-sleutels en gastlinks hebben. Beëindig er eerst een.
refusal-token-name = Geef het een naam, zodat je het later herkent.
refusal-logo = Kies een SVG-, PNG-, WebP- of JPEG-bestand van maximaal { $size } KiB.
refusal-settings-too-large = De instellingen zouden te groot worden. Ze mogen { $settings } MiB zijn, en alle logo’s samen { $logos } MiB.
refusal-settings-changed-again = Dit kan niet ongedaan worden gemaakt, omdat de instelling { $key } opnieuw is gewijzigd. Maak eerst de latere wijziging ongedaan.
refusal-settings-changed-meanwhile = De instelling { $key } is intussen gewijzigd in { $value }. Er is niets opgeslagen; sla opnieuw op om die waarde te vervangen.
refusal-settings-secret-again = Voor een andere server is het geheim opnieuw nodig. Vul ook { $key } in.
refusal-settings-logo-unknown = { $key } verwijst niet naar een geüpload logo. Upload in plaats daarvan het bestand.
refusal-settings-sign-in-again = Alleen een beheerder die na de wijziging heeft ingelogd, kan die bevestigen.
refusal-settings-on-trial = Een eerdere wijziging van de instellingen wacht op bevestiging en zou na deze niet meer ongedaan kunnen worden gemaakt. Bevestig die eerst of maak die ongedaan.
refusal-settings-for-operators = De instellingen van het auditlogboek kunnen alleen met een opdracht of een configuratiebestand worden gewijzigd.
refusal-settings-locked = De instellingen zijn vergrendeld (settings.locked). Ze kunnen alleen met opdrachten en configuratiebestanden worden gewijzigd.
refusal-settings-opens = Deze wijziging zou meer mensen toegang geven, dus er is niets opgeslagen.
refusal-settings-empty-file = Het configuratiebestand bevat geen enkele clusterbrede instelling en zou ze dus allemaal verwijderen.
refusal-rule-no-client = { $target } is geen app die OpenID Connect gebruikt, dus zo’n regel zou niets beschermen. Noem voor een app achter een proxy de host.
refusal-check-url = Dit is geen URL en ook niet de naam van een app met een URL of callback.
refusal-app-name-taken = Er is al een app met deze naam.
refusal-app-no-host = Toegangsregels gelden voor de host van een app. Vul eerst het adres van de app in.
refusal-app-secrets = { $count ->
    [0] Deze app heeft geen geheim.
    [1] Deze app heeft geen eerder geheim om te beëindigen.
    [one] Deze app heeft geen eerder geheim om te beëindigen.
   *[other] Deze app heeft al twee geldige geheimen. Beëindig eerst het oudste.
}
refusal-group-members = { $count ->
    [one] De groep heeft nog een lid. Haal dat lid er eerst uit.
   *[other] De groep heeft nog { $count } leden. Haal ze er eerst uit.
}
refusal-group-in-rule = De regel voor { $target } noemt deze groep. Wijzig eerst die regel.
refusal-group-last = Dit is de laatste groep die { $target } mag openen. Zonder deze groep zou elke goedgekeurde persoon dat kunnen. Wijzig of verwijder in plaats daarvan de regel.
refusal-token-scope-unknown = De mogelijke rechten zijn profile, sessions, admin, settings en activity.
refusal-token-scope-missing = Kies minstens één recht.
refusal-token-scope-role = Voor een token met het recht { $scope } is een rol nodig die dit account niet heeft.
refusal-key-target = Vul het adres van één app in, zoals photos.example.com of files.example.com/dav.
refusal-key-targets = Noem maximaal { $count } delen, allemaal van dezelfde app.
refusal-target-character = Het pad bevat { $character }, wat apps verschillend lezen. Geef de pagina een andere naam of noem de bovenliggende map.
refusal-target-ending = ‘{ $name }’ eindigt op een punt of een spatie, die sommige apps negeren. Wijzig de naam of noem de bovenliggende map.
refusal-key-not-accepted = { $own ->
    [true] Deze app accepteert geen app-sleutels. Controleer het adres of vraag een beheerder om ze toe te staan.
   *[false] Geen enkele toegangsregel voor dit doel heeft keys = true.
}
refusal-key-no-access = Dit account heeft geen toegang tot dit adres.
refusal-key-needs-recent-proof = Voor dit adres moet iedereen kort geleden zijn ingelogd, dus app-sleutels en gastlinks kunnen het niet openen.
refusal-key-needs-factor = { $own ->
    [true] Deze app vraagt om een toegangssleutel of een code. Open de app één keer in deze browser en probeer het daarna opnieuw.
   *[false] De toegangsregel heeft factor = 2, maar dit account heeft geen tweede factor.
}
refusal-guest-link-not-accepted = { $own ->
    [true] Deze pagina accepteert geen gastlinks. Controleer het adres of vraag een beheerder om ze toe te staan.
   *[false] In de toegangsregel voor deze URL ontbreekt passes = true.
}
refusal-guest-link-destination = { $own ->
    [true] Gastlinks kunnen niet naar dit adres leiden. Controleer het of vraag het een beheerder.
   *[false] Browsers mogen niet naar deze URL worden gestuurd. De URL moet https gebruiken, en web.redirect_domains moet de host en poort ervan noemen.
}
refusal-guest-link-url = Vul het volledige adres van een pagina in, zoals https://photos.example.com/2026.
refusal-target-query = Deze URL zou ook andere pagina’s openen, niet alleen deze. Wil je dat, verwijder dan alles vanaf de ? of #.
refusal-guest-link-also = Begin elk deel met een schuine streep, zoals /assets.
refusal-guest-link-methods = Noem HTTP-methoden, zoals POST en PUT.
refusal-guest-link-lifetime = Een gastlink kan maximaal { $count } dagen geldig zijn.
refusal-guest-link-uses = Vul in hoe vaak de link mag worden gebruikt: 1 tot en met { $count } keer.
refusal-token-lifetime = Een token kan maximaal { $count } dagen geldig zijn, of tot het wordt beëindigd.
refusal-provider-unverified = Het antwoord van { $label } kon niet worden geverifieerd. Probeer het opnieuw.
refusal-provider-domain = Alleen { $label }-accounts van { $domains } mogen hier inloggen.
refusal-provider-address = { $label } bevestigt je e-mailadres niet, en alleen adressen van { $domains } mogen hier inloggen. Bevestig het bij { $label } of vraag het een beheerder.
refusal-provider-algorithm = { $label } ondertekent antwoorden op een manier die deze site niet kan controleren. Meld het aan een beheerder.
refusal-confirm-otherwise = Bevestig het met je wachtwoord, een code of een toegangssleutel.
refusal-provider-cancelled = Het inloggen met { $label } is geannuleerd.
refusal-provider-failed = { $label } kon je niet inloggen. Probeer het opnieuw.
refusal-provider-not-connected = Dit { $label }-account is niet gekoppeld aan je account hier.
refusal-provider-not-asked = { $label } heeft je niet gevraagd om opnieuw in te loggen. Log daar uit.
refusal-provider-expired = Deze inlogpoging is verlopen of is in een andere browser of een ander venster begonnen. Begin opnieuw.
refusal-provider-use-mail = Ga terug en laat ons je in plaats daarvan een e-mail sturen.
refusal-provider-use-command = Op de server toont `sojourn user link { $email }` een link om een wachtwoord in te stellen.
refusal-provider-ask-admin = Vraag een beheerder om een link om een wachtwoord in te stellen, en bevestig met dat wachtwoord dat jij het bent.
refusal-provider-no-time = { $label } geeft niet door wanneer je daar hebt ingelogd en kan dus niet bevestigen dat jij het bent. { $help }
refusal-provider-other-user = Deze koppeling is door een andere gebruiker gestart. Begin opnieuw.
refusal-provider-only-way = Dit account is je enige inlogmethode. Stel eerst een wachtwoord in of voeg een toegangssleutel toe.
refusal-invited-needs-link = Je hebt een uitnodiging. Open de link daarin om je account aan te maken.
refusal-invited-other-address = Het { $label }-account { $account } heeft niet het e-mailadres van de uitnodiging. Wissel daar van account of kies hier een wachtwoord.
refusal-provider-taken = Een andere gebruiker heeft dit account al gekoppeld.
refusal-providers-full = Je hebt te veel accounts gekoppeld. Verwijder er eerst een.
refusal-directory-account = Dit account wordt beheerd in de directory van je organisatie. Alleen daar kun je het wachtwoord, de naam en het e-mailadres wijzigen of het account verwijderen.
refusal-admins-only = Deze pagina is voor beheerders.
refusal-role-lacks-permission = Je rol staat dit niet toe. Vraag het een beheerder.
refusal-account-has-role = Alleen beheerders kunnen een account met een rol wijzigen.
refusal-recovery-needs-mail = Er is geen mailserver ingesteld, dus de link kan niet per e-mail worden verstuurd. Vraag een beheerder om een link door te geven.
refusal-expiry-malformed = Vul een datum in zoals 2030-01-31.
refusal-expiry-past = Deze datum is voorbij. Kies een latere datum of schakel het account uit.
refusal-expiry-admin = Het account van een beheerder kan niet verlopen.
refusal-admin-exists = Er is al een beheerder.
refusal-admin-has-factor = Dit account heeft een tweede factor, waar deze pagina niet om vraagt; met `sojourn user admin` maak je het beheerder.
refusal-user-ambiguous = Dit is de ID van het ene account en het adres van een ander.
refusal-approve-disabled = Het account is uitgeschakeld. Schakel het eerst in.
refusal-decline-approved = Het account is al goedgekeurd. Schakel het in plaats daarvan uit.
refusal-own-account = Je kunt dit niet met je eigen account doen; vraag het een andere beheerder.
refusal-invited-exists = er is al een account met dit adres
refusal-account-disabled = dit account is uitgeschakeld; schakel het eerst in
refusal-groups-full = een gebruiker kan in maximaal { $count } groepen zitten
refusal-group-name = een groepsnaam heeft 1 tot en met { $count } ASCII-tekens en geen komma
refusal-group-spelling = een groepsnaam heeft alleen ASCII-tekens; schrijf voor een LDAP-groep { $name }

refusal-email-too-long = Het e-mailadres is te lang.
refusal-email-characters = Het e-mailadres mag alleen gewone letters, cijfers en tekens bevatten.
refusal-email-at = Het e-mailadres moet één @ bevatten.
refusal-email-local-part = Het deel van het e-mailadres vóór de @ is ongeldig.
refusal-email-domain = Het deel van het e-mailadres na de @ is ongeldig.
refusal-mail-off = Hier worden geen e-mails verstuurd. Vraag een beheerder om een link.
refusal-signup-by-invitation = Registreren kan alleen op uitnodiging.
refusal-signup-closed = Registreren is niet mogelijk.
refusal-email-verified = Je e-mailadres is al bevestigd.
refusal-link-other-account = Deze link is voor een ander account. Log eerst uit en log daarna in op dat account.

refusal-app-code-missing = Vul een code uit je authenticator-app of een herstelcode in.
refusal-code-missing = Vul een code in.
refusal-password-missing = Vul je wachtwoord in.
refusal-factor-missing = Gebruik je toegangssleutel, een code uit je authenticator-app of een herstelcode.
refusal-factors-full = Een account kan maximaal { $count } toegangssleutels en apps hebben. Verwijder er eerst een.
refusal-passkey-known = Deze toegangssleutel is al geregistreerd.
refusal-passkey-only-way = Deze toegangssleutel is je enige inlogmethode. Voeg eerst een andere toegangssleutel toe of stel een wachtwoord in.
refusal-factor-needed = Je hebt hier een tweede manier nodig om te bevestigen wie je bent. Voeg eerst een andere toe en verwijder daarna deze.
refusal-app-code-wrong = Deze code klopt niet. Vul de code in die de app nu toont.
refusal-recovery-codes-alone = Herstelcodes vervangen een telefoon die je kwijt bent. Voeg eerst een authenticator-app of toegangssleutel toe en bevestig die.
refusal-factor-added-already = Dit is al toegevoegd. Herstelcodes worden maar één keer getoond: maak nieuwe als je ze niet hebt bewaard.
refusal-passkey-unusable = Deze toegangssleutel kan niet worden gebruikt: { $reason }.
refusal-passkey-unconfirmed = Deze toegangssleutel is niet bevestigd.
refusal-code-not-pending = Deze code hoort niet bij wat het laatst is toegevoegd. Heb je dat niet zelf toegevoegd, dan kent iemand anders je wachtwoord: wijzig het.
refusal-passkey-not-pending = Deze toegangssleutel wacht niet op bevestiging. Heb je geen andere toegevoegd, dan kent iemand anders je wachtwoord: wijzig het.
refusal-second-step-impossible = Voeg eerst een toegangssleutel of authenticator-app toe en bevestig die.
refusal-second-step-by-app = Verwijder eerst je authenticator-app.
refusal-second-step-by-policy = Je hebt hier een tweede manier nodig om te bevestigen wie je bent.

## The demo pages.

demo-title = Speciaalbier
demo-first-admin = Deze server heeft nog geen beheerder. Open de link die de server bij het starten heeft getoond om beheerder te worden. Een nieuwe link krijg je met { $command }
demo-first-admin-command = sojourn user link you@example.com
demo-mat-title = { $count ->
    [one] { $count } biertje op het viltje
   *[other] { $count } biertjes op het viltje
}
demo-mat-ring = SPECIAALBIER · ÉÉN SESSIE TEGELIJK · SPECIAALBIER · ÉÉN SESSIE TEGELIJK ·
demo-in-glass = In je glas: { $beer }
demo-no-beer = Nog geen bier in deze sessie.
demo-pour = Tap er nog een
demo-counts = Je sessie telt elk biertje, welke node er ook antwoordt.
demo-your-session = Je sessie
demo-signed-in = Ingelogd
demo-nobody = Niemand
demo-beers = Bekeken biertjes
demo-beers-unit = in deze sessie
demo-session = Sessie
demo-node = Beantwoord door node
demo-no-session = Nog geen
demo-no-session-hint = Pagina’s bekijken start geen sessie. Die begint met je eerste biertje of als je inlogt.
demo-sign-in = Inloggen
demo-sign-up = Registreren
demo-to-home = Naar je startpagina

## Dates and durations. Times are in UTC; a script shows them in the reader's zone.

time-date = { $day } { time-month } { $year }
time-date-and-time = { $day } { time-month-short } { $year }, { $hour }:{ $minute } UTC
time-month = { $month ->
    [1] januari
    [2] februari
    [3] maart
    [4] april
    [5] mei
    [6] juni
    [7] juli
    [8] augustus
    [9] september
    [10] oktober
    [11] november
   *[12] december
}
time-month-short = { $month ->
    [1] jan
    [2] feb
    [3] mrt
    [4] apr
    [5] mei
    [6] jun
    [7] jul
    [8] aug
    [9] sep
    [10] okt
    [11] nov
   *[12] dec
}
time-now = nu
time-never = nooit
time-in = over { $duration }
time-two-units = { $larger } en { $smaller }
time-days = { $count ->
    [one] { $count } dag
   *[other] { $count } dagen
}
time-hours = { $count ->
    [one] { $count } uur
   *[other] { $count } uur
}
time-minutes = { $count ->
    [one] { $count } minuut
   *[other] { $count } minuten
}
time-seconds = { $count ->
    [one] { $count } seconde
   *[other] { $count } seconden
}

## Mails. Their texts contain no tags.

mail-link-lifetime = De link werkt één keer en is { $lifetime } geldig.
mail-link-address = Werkt de knop niet, kopieer dan dit adres naar je browser:
mail-code-lead = { $for_factor ->
    [true] Of vul deze code in op de pagina Beveiliging van je account, in de browser waarin je de inlogmethode hebt toegevoegd:
   *[false] Of vul deze code in op de pagina die erom vroeg:
}
mail-code-line = Code: { $code }
mail-code-note = De code werkt tien minuten, en alleen op die pagina. Geef hem aan niemand.
mail-help = Hulp: { $contact }

mail-test-subject = Testmail van { $name }
mail-test-lead = Je hebt deze test aangevraagd. Hij is aangekomen, dus { $name } kan e-mail versturen met de instellingen die je hebt ingevuld.
mail-test-button = { $name } openen

mail-sign-up-subject = Maak je account bij { $name }
mail-sign-up-lead = Open deze link om je account bij { $name } te maken:
mail-sign-up-button = Mijn account maken
mail-sign-up-note = Heb je geen account aangevraagd, negeer dit bericht dan. Er wordt dan geen account gemaakt.

mail-address-taken-subject = Je hebt al een account bij { $name }
mail-address-taken-event = Iemand wilde dit e-mailadres gebruiken voor een account bij { $name }. Er hoort al een account bij, en er is niets gewijzigd.
mail-address-taken-lead = Was jij dit, log dan hier in:
mail-address-taken-button = Inloggen
mail-address-taken-note = Ben je het wachtwoord vergeten, dan kun je daar een nieuw kiezen. Was jij dit niet, negeer dit bericht dan.

mail-verify-email-subject = Bevestig je e-mailadres voor { $name }
mail-verify-email-lead = Bevestig dat dit jouw e-mailadres is door deze link te openen in de browser waarin je bij { $name } bent ingelogd:
mail-verify-email-button = Mijn adres bevestigen
mail-verify-email-effect = Ben je bezig iets aan je account te wijzigen, dan bevestig je hiermee ook dat jij het bent.
mail-verify-email-note = Heb je dit niet aangevraagd, open de link dan niet. Als je een account bij { $name } hebt, gebruikt mogelijk iemand een browser waarin jij bent ingelogd: log daar uit.

mail-recover-subject = Kies een nieuw wachtwoord voor { $name }
mail-recover-lead = Open deze link om een nieuw wachtwoord voor je account bij { $name } te kiezen:
mail-recover-button = Nieuw wachtwoord kiezen
mail-recover-effect = Met een nieuw wachtwoord word je overal uitgelogd. Ook worden je toegangssleutels en je authenticator-app verwijderd, behalve de toegangssleutel of app waarmee je dit bevestigt. In sommige apps blijf je mogelijk wel ingelogd.
mail-recover-note = Heb je dit niet aangevraagd, negeer dit bericht dan. Je wachtwoord blijft hetzelfde.
mail-recover-at-provider = Je account heeft geen wachtwoord, omdat je inlogt met een account bij een andere dienst. Kun je dat niet meer gebruiken, vraag dan je helpdesk om hulp. Log hier in:
mail-recover-in-directory = Je wachtwoord kan alleen in de directory van je organisatie worden gewijzigd. Wijzig het daar of vraag je helpdesk om hulp. Log daarna hier in:

mail-no-account-subject = Geen account bij { $name }
mail-no-account-event = Iemand heeft bij { $name } een nieuw wachtwoord aangevraagd, maar er is geen actief account met dit e-mailadres.
mail-no-account-lead = Was jij dit, dan heb je je misschien met een ander adres geregistreerd. Probeer het opnieuw met dat adres:
mail-no-account-button = Ander adres proberen
mail-no-account-note = Was jij dit niet, negeer dit bericht dan.

mail-invite-subject = Je uitnodiging voor { $name }
mail-invite-lead = Een beheerder van { $name } heeft je uitgenodigd om daar een account te maken. Open deze link:
mail-invited-lead = Je bent uitgenodigd voor { $name }, maar hebt nog geen account. Open de link in je uitnodiging om het te maken. Kun je die niet vinden, vraag dan een beheerder om een nieuwe. Log daarna hier in:
mail-invite-button = Uitnodiging accepteren
mail-invite-note = Ken je { $name } niet, negeer dit bericht dan.

mail-allow-email-subject = Sta een nieuw e-mailadres toe bij { $name }
mail-allow-email-event = Iemand die is ingelogd op je account bij { $name } wil het e-mailadres ervan wijzigen.
mail-allow-email-lead = Ben jij dit, open deze link dan in die browser:
mail-allow-email-note = Ben jij dit niet, dan kent iemand anders je wachtwoord: wijzig het meteen en geef deze link aan niemand.

mail-change-email-subject = Bevestig je nieuwe e-mailadres voor { $name }
mail-change-email-lead = Wil je dit e-mailadres gebruiken voor je account bij { $name }, open deze link dan in de browser waarin je bent ingelogd:
mail-change-email-button = Mijn nieuwe adres bevestigen
mail-change-email-effect = Tot je het bevestigt, blijft je oude adres in gebruik.
mail-change-email-note = Heb je geen account bij { $name }, negeer dit bericht dan.

mail-email-changed-subject = Je e-mailadres bij { $name } is gewijzigd
mail-email-changed-event = Het e-mailadres van je account bij { $name } is gewijzigd. Dit bericht gaat naar het oude en het nieuwe adres.
mail-email-changed-lead = Was jij dit, dan hoef je niets te doen. Je vindt je account hier:
mail-email-changed-button = Mijn account openen
mail-email-changed-note = Was jij dit niet, dan heeft iemand anders toegang tot je account. Neem meteen contact op met de beheerders van { $name }.

mail-new-device-subject = Nieuwe login op je account bij { $name }
mail-new-device-event = Iemand heeft met een nieuwe browser of een nieuw apparaat ingelogd op je account bij { $name }.
mail-new-device-lead = Was jij dit, dan hoef je niets te doen. Zo niet, beëindig die sessie dan hier en wijzig je wachtwoord:
mail-new-device-button = Mijn sessies controleren

mail-new-factor = { $is_passkey ->
    [true] Er is een toegangssleutel toegevoegd aan je account bij { $name }.
   *[false] Er is een authenticator-app toegevoegd aan je account bij { $name }.
}
mail-new-factor-on-device = { $is_passkey ->
    [true] Er is een toegangssleutel toegevoegd aan je account bij { $name }, vanuit { $browser } op { $system }.
   *[false] Er is een authenticator-app toegevoegd aan je account bij { $name }, vanuit { $browser } op { $system }.
}

mail-factor-added-subject = Nieuwe inlogmethode voor { $name }
mail-factor-added-event = Er is een authenticator-app, een toegangssleutel of een account bij een andere aanbieder toegevoegd aan je account bij { $name }.
mail-provider-connected = Er is een extern account gekoppeld aan je account bij { $name }. Daarmee kan nu worden ingelogd.
mail-factor-added-lead = Was jij dit niet, verwijder die inlogmethode dan hier en wijzig je wachtwoord:
mail-factor-added-button = Mijn account controleren

mail-new-codes-subject = Nieuwe herstelcodes voor { $name }
mail-new-codes-event = Er zijn nieuwe herstelcodes gemaakt voor je account bij { $name }. Eerdere codes werken niet meer.

mail-factor-removed-subject = Er is een inlogmethode voor { $name } verwijderd
mail-factor-removed-event = Er is een authenticator-app, een toegangssleutel of een account bij een andere aanbieder verwijderd uit je account bij { $name }, of tweestapsverificatie is uitgezet.
mail-factor-removed-lead = Heb je dit niet zelf gedaan en er ook geen beheerder om gevraagd, wijzig dan hier je wachtwoord:
mail-factor-removed-button = Mijn account controleren

mail-removed-passkeys = Uit je account verwijderde toegangssleutels: { $count }
mail-removed-app = Er is een authenticator-app uit je account verwijderd.
mail-removed-codes = Je herstelcodes zijn verwijderd en werken niet meer.
mail-removed-providers = Van je account ontkoppelde externe accounts: { $count }
mail-removed-tokens = Je tokens, app-sleutels en gastlinks zijn ingetrokken.
mail-second-step-off = Tweestapsverificatie is uitgezet.
mail-second-step-off-subject = Tweestapsverificatie bij { $name } is uitgezet

mail-confirm-factor-subject = Bevestig je nieuwe toegangssleutel of app bij { $name }
mail-confirm-known-factor-subject = { $is_passkey ->
    [true] Bevestig je nieuwe toegangssleutel bij { $name }
   *[false] Bevestig je nieuwe authenticator-app bij { $name }
}
mail-confirm-factor-event = Er is een authenticator-app of een toegangssleutel toegevoegd aan je account bij { $name }.
mail-confirm-factor-lead = Pas nadat je die hebt bevestigd, telt hij als tweede factor en blijft hij behouden als je wachtwoord verandert:
mail-confirm-factor-button = Bevestigen
mail-confirm-factor-note = Heb je niets toegevoegd, open de link dan niet. Iemand anders kent je wachtwoord: wijzig het meteen.

mail-password-changed-subject = Je wachtwoord bij { $name } is gewijzigd
mail-password-changed-event = Het wachtwoord van je account bij { $name } is gewijzigd.
mail-password-changed-lead = Was jij dit niet, kies dan hier meteen een nieuw wachtwoord:
mail-password-changed-button = Nieuw wachtwoord kiezen

mail-recovery-code-used-subject = Er is een herstelcode gebruikt bij { $name }
mail-recovery-code-used-event = Iemand heeft met een van je herstelcodes ingelogd op je account bij { $name }. Elke code werkt één keer.
mail-recovery-code-used-lead = Was jij dit niet, wijzig dan hier je wachtwoord en maak nieuwe codes:
mail-recovery-code-used-button = Mijn account controleren

mail-approved-subject = Je account bij { $name } is goedgekeurd
mail-approved-lead = Een beheerder heeft je account bij { $name } goedgekeurd. Je kunt het nu gebruiken:
mail-approved-button = Doorgaan

mail-token-added-subject = Nieuw token voor je account bij { $name }
mail-token-added-event = Er is een token, een app-sleutel of een gastlink gemaakt voor je account bij { $name }. Daarmee krijgt een programma of een gast toegang zonder je wachtwoord.
mail-token-added-lead = Was jij dit niet, beëindig die toegang dan hier en wijzig je wachtwoord:
mail-token-added-button = Mijn tokens controleren

mail-welcome-subject = Je uitnodiging voor { $name }
mail-welcome-lead = Een beheerder van { $name } heeft een account voor je gemaakt. Open deze link om je wachtwoord te kiezen:
mail-welcome-button = Mijn wachtwoord kiezen
mail-welcome-note = Ken je { $name } niet, negeer dit bericht dan.

mail-people-wait-subject = Er wachten mensen op goedkeuring bij { $name }
mail-people-wait-lead = Er hebben zich mensen geregistreerd bij { $name }. Ze kunnen geen enkele app openen tot ze zijn goedgekeurd. Hier kun je ze goedkeuren of afwijzen:
mail-people-wait-button = Bekijken wie er wacht
mail-people-wait-note = Je krijgt dit bericht omdat je beheerder bent, en hoogstens één keer per dag.

mail-moved-subject = Je account bij { $name } is klaar
mail-moved-lead = Een beheerder heeft je account overgezet naar { $name }. Log in met dit e-mailadres en het wachtwoord dat je al had:
mail-moved-button = Inloggen
mail-moved-note = Ben je het wachtwoord vergeten, dan kun je daar een nieuw kiezen.

## The device flow: people sign in to a command line or a television by typing its code here.

device-flow-title = Inloggen op een ander apparaat
device-flow-lead = Voer de code in die het programma of het apparaat toont.
device-flow-wrong-code = Deze code is onjuist, verlopen of al gebruikt. Controleer de code of begin opnieuw op het apparaat.
device-flow-heading = Op een ander apparaat inloggen bij { $app }?
device-flow-host = { $app } kan dan <strong>{ $host }</strong> namens jou gebruiken.
device-flow-address = Het verzoek komt van het IP-adres <strong>{ $address }</strong>.
device-flow-other-address = Je browser heeft een ander IP-adres: { $address }. Het apparaat is misschien ergens anders.
device-flow-warning = <strong>Sta dit alleen toe als je net zelf bent begonnen met inloggen.</strong> Als iemand je de code heeft gestuurd, krijgt die persoon toegang namens jou.
device-flow-outside-network = { $app } kan niet worden gebruikt vanaf het netwerk van dat apparaat.
device-flow-cancel = Inloggen annuleren
device-flow-allowed-title = Je hebt het inloggen toegestaan
device-flow-allowed-text = Je kunt deze pagina sluiten en teruggaan naar { $app }.
device-flow-denied-title = Je hebt het inloggen geweigerd
device-flow-denied-text = { $app } krijgt met dit verzoek geen toegang. Je kunt deze pagina sluiten.

## AI agents: programs such as Claude or Cursor that use a service in a person's name.

agent-consent-title = AI-agent toestaan
agent-consent-heading = Mag een AI-agent { $service } gebruiken?
agent-consent-lead = De agent zal daar namens jou handelen. Je bent ingelogd als <strong>{ $email }</strong>.
agent-consent-service = Dienst
agent-consent-service-hint = Dit geldt ook voor de onderliggende adressen.
agent-consent-destination = Toegang gaat naar
agent-on-device = Een programma op dit apparaat
agent-consent-name = De agent noemt zichzelf
agent-consent-name-hint = Niemand heeft deze naam gecontroleerd.
agent-unnamed = Naamloze agent
agent-consent-device-warning = Elk programma op dit apparaat kan deze naam gebruiken. Sta dit alleen toe als je net zelf een agent hebt gevraagd om verbinding te maken.
agent-consent-host-warning = Sta dit alleen toe als je net zelf een agent op { $host } hebt gevraagd om verbinding te maken.
agent-consent-duration = De agent behoudt toegang nadat je bent uitgelogd. Je kunt de toegang altijd intrekken onder <apps>Gekoppelde apps</apps>.

agent-refused-title = Deze agent kan geen verbinding maken
agent-refused-request = De agent die je hierheen stuurde, deed een verzoek dat niet kan worden geaccepteerd. Probeer opnieuw verbinding te maken of meld het aan een beheerder.
agent-refused-callback = De agent wil dat zijn toegang naar { $callback } wordt gestuurd, en dat is hier niet toegestaan. Vertrouw je deze agent, vraag een beheerder dan om het toe te staan.
agent-refused-max-age = { $service } vraagt mensen regelmatig om te bevestigen wie ze zijn. Een agent kan dat niet en kan deze dienst dus niet gebruiken.

agent-list-title = AI-agents
agent-list-hint = Elk van deze agents kan namens jou één dienst gebruiken, ook als je bent uitgelogd. De agents hebben hun naam zelf gekozen.
agent-list-service = Mag { $service } gebruiken
agent-list-allowed-host = Toegestaan op { $date } voor { $host }
agent-list-allowed-device = Toegestaan op { $date } voor een programma op je apparaat
agent-revoke = Intrekken
agent-revoke-label = Toegang van { $name } tot { $service } intrekken
agent-revoked = De agent heeft geen toegang meer.

## Choosing a language.

language-label = Taal
language-switch = Taal wijzigen: { $language }
language-hint = Pagina’s en e-mails gebruiken deze taal. Apps waarbij je inlogt, kunnen die ook gebruiken.
language-automatic = Zelfde als de browser
language-save = Taal opslaan
language-saved = Je taal is opgeslagen.
language-unknown = Deze taal is hier niet beschikbaar.
language-scope = Je taal
passkey-unnamed = Toegangssleutel
