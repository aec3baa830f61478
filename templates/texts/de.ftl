### German. Machine-translated from en.ftl; no native speaker has reviewed it.
### To correct a text, edit it here and open a pull request, or replace it in your own cluster: docs/users/branding.md#replace-a-text.
### Address: “Sie”. Terms: anmelden, Konto, Passkey, zweistufige Überprüfung, Authenticator-App, Wiederherstellungscode, Sitzung, Token, Schlüssel, Gastlink, freischalten (approve). Durations are in the dative (“in 3 Tagen”).

## What several pages share: the frame, fields and buttons.

common-password-hint = Mindestens { $count } Zeichen. Am wichtigsten ist die Länge: Wählen Sie ein paar Wörter, die nur Sie kombinieren würden.
common-or = { $first } oder { $second }

common-skip = Zum Inhalt springen
common-menu-of = Menü von { $name }
common-menu-main = Hauptmenü
common-menu-home = Startseite
common-menu-apps = Apps
common-menu-account = Konto
common-menu-admin = Verwaltung
common-menu-sign-out = Abmelden
common-privacy = Datenschutz
common-terms = Nutzungsbedingungen
common-maker = Sojourn
common-get-help = Hilfe
common-optional = optional
common-show-password = Passwort anzeigen
common-first-name = Vorname
common-last-name = Nachname
common-username = Benutzername
common-username-hint = Dienste zeigen ihn an, und Sie können sich damit anmelden. Bis zu 20 Buchstaben, Ziffern, Punkte, - und _.
common-code = Code
common-continue-with = Weiter mit { $provider }
common-copied = Kopiert
common-copy = Kopieren
common-copy-all = Alle kopieren
common-no-passkey = { $create ->
    [true] Es wurde kein Passkey hinzugefügt. Versuchen Sie es erneut oder wählen Sie eine andere Methode.
   *[false] Es wurde kein Passkey verwendet. Versuchen Sie es erneut oder wählen Sie eine andere Methode.
}
common-action = Aktion
common-session = Sitzung
common-session-expires = Läuft ab in
common-session-seconds = { $count ->
    [one] Sekunde
   *[other] Sekunden
}
common-session-time-left = Verbleibende Zeit
common-session-ends = { $fixed ->
    [true] Die Sitzung endet in { $duration }, auch wenn Sie sie nutzen.
   *[false] Die Sitzung endet in { $duration }, wenn Sie sie nicht nutzen.
}
common-device = { $browser } unter { $system }
common-device-unknown = Unbekannter Browser
common-session-times = Angemeldet am { $begun }. Die Sitzung läuft { $ends } ab.
common-session-end = Sitzung von { $device } mit der Adresse { $address } beenden
common-end = Beenden

## Signing in and out.

signin-title = Anmelden
signin-to-service = Weiter zu <strong>{ $service }</strong>
signin-email = E-Mail-Adresse
signin-email-or-username = E-Mail-Adresse oder Benutzername
signin-password = Passwort
signin-remember = Auf diesem Gerät angemeldet bleiben
signin-with-passkey = Mit Passkey anmelden
signin-forgot = Probleme bei der Anmeldung?
signin-ask-admin = Probleme bei der Anmeldung? Ein Administrator kann Ihnen einen Link geben, mit dem Sie ein neues Passwort festlegen.
signin-new-here = Neu hier? <signup>Registrieren</signup>
signin-back = Zurück zur Anmeldung
signin-no-match = { $has_usernames ->
    [true] Benutzername und Passwort passen nicht zusammen. Prüfen Sie beides oder legen Sie ein neues Passwort fest.
   *[false] E-Mail-Adresse und Passwort passen nicht zusammen. Prüfen Sie beides oder legen Sie ein neues Passwort fest.
}
signin-passkey-refused = Dieser Passkey wurde nicht akzeptiert. Möglicherweise wurde er aus Ihrem Konto entfernt. Versuchen Sie es erneut oder melden Sie sich mit Ihrem Passwort an.
signin-directory-down = Das Verzeichnis Ihrer Organisation ist gerade nicht erreichbar. Wenn Ihr Konto von dort stammt, versuchen Sie es später erneut.
signin-directory-password-expired = Dieses Passwort ist abgelaufen oder nur vorläufig. Ändern Sie es im Verzeichnis Ihrer Organisation oder wenden Sie sich an Ihren Helpdesk. Melden Sie sich dann mit dem neuen an.
signin-directory-restricted = Ihre Organisation erlaubt die Anmeldung mit diesem Konto nur zu bestimmten Zeiten oder an bestimmten Computern. Wenden Sie sich an Ihren Helpdesk.
signin-passkey-unconfirmed = Dieser Passkey ist noch nicht bestätigt. Melden Sie sich auf andere Weise an und öffnen Sie dann den Link in der E-Mail zu diesem Passkey.
signin-provider-unproved = { $provider } bestätigt Ihre E-Mail-Adresse nicht.
signin-connect-provider = { $can_sign_up ->
    [true] Melden Sie sich hier einmal an oder registrieren Sie sich, um Ihr Konto { $account } bei { $provider } zu verknüpfen.
   *[false] Melden Sie sich hier einmal an, um Ihr Konto { $account } bei { $provider } zu verknüpfen.
}
signin-notice-password-set = Ihr Passwort wurde festgelegt. Melden Sie sich damit an.
signin-notice-second-step = Ihr Passwort wurde festgelegt. Melden Sie sich damit an und verwenden Sie dann Ihren Passkey, Ihre App oder einen Wiederherstellungscode.
signin-notice-account-created = Ihr Konto wurde erstellt. Sie können sich jetzt anmelden.
signin-notice-expired = Die Anmeldung hat zu lange gedauert. Bitte beginnen Sie von vorn.
signin-notice-link-shortened = Ihr Link ist zu lang, um gespeichert zu werden. Öffnen Sie ihn nach der Anmeldung erneut.
signin-for-link = Melden Sie sich an, um mit dem Link aus Ihrer E-Mail fortzufahren.
signin-for-new-email = Um Ihre neue E-Mail-Adresse zu bestätigen, melden Sie sich mit der bisherigen an. Die neue funktioniert erst danach.
signin-cookies-blocked = Sie sind nicht angemeldet, weil Ihr Browser das Cookie nicht gespeichert hat. Erlauben Sie Cookies für diese Website, öffnen Sie sie unter { $url } und melden Sie sich erneut an.
signin-cookie-domain-refused = Sie sind nicht angemeldet, weil Ihr Browser das Cookie für { $domain } abgelehnt hat. Melden Sie sich unter { $url } an. Wenn Sie bereits dort sind, informieren Sie die Betreiber dieser Website: Browser akzeptieren deren Einstellung sessions.domain nicht.

signout-title = Abmelden
signout-question = Abmelden?
signout-asked-by = { $app } möchte Sie abmelden.
signout-as = Sie sind als { $email } angemeldet. Wenn Sie sich abmelden, endet Ihre Sitzung auch in den Diensten, die sie mitnutzen.
signout-guest = Damit endet die Sitzung in diesem Browser.
signout-stay = Angemeldet bleiben
signout-cancel = Abbrechen

## Signing up, forgotten passwords, and the pages that links in mails open.

signup-title = Registrieren
signup-have-account = Sie haben ein Konto? <signin>Anmelden</signin>
signup-needs-approval = Ein Administrator muss Ihr neues Konto freischalten, bevor Sie es nutzen können.
signup-enter-address = Geben Sie Ihre E-Mail-Adresse ein. Wir senden Ihnen eine E-Mail, mit der Sie Ihr Konto erstellen.
signup-closed-title = Keine Registrierung möglich
signup-closed-why = Hier können nur Administratoren Konten erstellen. Wenden Sie sich an einen Administrator, wenn Sie eines brauchen.
signup-closed-home = Zur Startseite
signup-create-title = Konto erstellen
signup-invited-title = Sie wurden zu { $name } eingeladen
signup-link-sent = Öffnen Sie zum Fortfahren den Link, den wir an diese Adresse gesendet haben.
signup-for = für <strong>{ $email }</strong>
signup-create = Konto erstellen
signup-with-passkey = Passkey statt Passwort verwenden
signup-first-name-missing = Bitte füllen Sie alle Felder aus.

waiting-title = Freischaltung ausstehend
waiting-for-service = Ihr Konto { $email } ist eingerichtet. Ein Administrator von { $name } muss es freischalten, bevor Sie { $service } öffnen können.
waiting-for-apps = Ihr Konto { $email } ist eingerichtet. Ein Administrator von { $name } muss es freischalten, bevor Sie die Apps öffnen können.
waiting-mail = Sie erhalten eine E-Mail, sobald es so weit ist.
waiting-support = Bei Fragen: <support>{ $label }</support>
waiting-check = Erneut prüfen
waiting-account = Ihr Konto

enter-title = Nur noch ein Schritt
enter-needs-factor = Für diese Seite brauchen Sie einen Passkey oder einen Code aus einer Authenticator-App.
enter-needs-factor-for = Für diese Seite von { $service } brauchen Sie einen Passkey oder einen Code aus einer Authenticator-App.
enter-add-factor = Ihr Konto { $email } hat noch keines von beiden. Fügen Sie eines hinzu und fahren Sie dann fort.
enter-unconfirmed = Sie haben eines von beiden hinzugefügt, aber noch nicht bestätigt. Öffnen Sie den Link in der E-Mail, die wir an { $email } gesendet haben.
enter-bad-link = Dieser Link enthält einen ungültigen Wert für { $name }. Öffnen Sie die gewünschte Seite erneut.
enter-to-security = Zu Ihren Anmeldemethoden

ask-verify-title = E-Mail-Adresse bestätigen
ask-verify-why = Wir senden Ihnen eine E-Mail, mit der Sie nachweisen, dass die Adresse Ihnen gehört.
ask-recover-why = Passwort vergessen? Wir senden Ihnen eine E-Mail, mit der Sie ein neues festlegen.
ask-recover-no-mail = Ein Administrator kann Ihnen einen Link geben, mit dem Sie ein neues Passwort festlegen – auch wenn Sie Ihren Passkey oder Ihr Smartphone verloren haben.
ask-no-mail = Ein Administrator kann das für Sie erledigen.
ask-send = E-Mail senden

code-title = Prüfen Sie Ihr Postfach
code-sent = { $purpose ->
    [sign_up] Wir haben eine E-Mail an <strong>{ $email }</strong> gesendet, mit der Sie Ihr Konto erstellen.
    [recover] Wir haben eine E-Mail an <strong>{ $email }</strong> gesendet, mit der Sie ein neues Passwort festlegen.
    [change_email] Wir haben eine E-Mail an <strong>{ $email }</strong> gesendet, mit der Sie diese Adresse für Ihr Konto übernehmen.
    [confirm_factor] Wir haben eine E-Mail an <strong>{ $email }</strong> gesendet, mit der Sie Ihren neuen Passkey oder Ihre neue App bestätigen.
   *[verify_email] Wir haben eine E-Mail an <strong>{ $email }</strong> gesendet, mit der Sie Ihre Identität bestätigen.
}
code-sent-by-username = Falls es ein Konto mit dem Benutzernamen <strong>{ $name }</strong> gibt, haben wir an dessen Adresse eine E-Mail zum Festlegen eines neuen Passworts gesendet.
code-label = Code aus der E-Mail
code-instead-of-link = Oder Code aus der E-Mail eingeben
code-hint = { $digits } Ziffern. Wenn die E-Mail keinen Code enthält, öffnen Sie den Link darin.
code-continue = Weiter
code-open-link = Öffnen Sie den Link darin, um fortzufahren.
code-delay = Das kann einige Minuten dauern. Sehen Sie auch im Spam-Ordner nach.
code-send-again = Erneut senden
code-wrong-address = Falsche Adresse? <again>Neu eingeben</again>
code-wrong-username = Falscher Benutzername? <again>Neu eingeben</again>
code-not-now = Jetzt nicht
code-malformed = Geben Sie die { $digits } Ziffern aus der E-Mail ein.
code-wrong = Dieser Code ist falsch. Verwenden Sie den Code aus der neuesten E-Mail oder öffnen Sie den Link darin.
code-expired = Dieser Code funktioniert nicht mehr: Er gilt zehn Minuten lang und nur in dem Browser, in dem er angefordert wurde. Öffnen Sie den Link in der E-Mail oder fordern Sie eine neue an.
code-used-up = Für diesen Code gab es zu viele Versuche. Öffnen Sie den Link in der E-Mail oder fordern Sie eine neue an.
code-links-only = Es wurden zu viele falsche Codes eingegeben. Öffnen Sie stattdessen den Link in der E-Mail.
code-unknown = In diesem Browser wird kein Code erwartet. Wenn Sie eine E-Mail angefordert haben, öffnen Sie den Link darin.
code-done-title = Dieser Schritt ist erledigt
code-done = Der Link oder der Code aus der E-Mail an <strong>{ $email }</strong> wurde verwendet.
code-done-sign-in = Melden Sie sich an, um in diesem Browser fortzufahren.

link-confirm-title = { $purpose ->
    [change_email] E-Mail-Adresse ändern
   *[verify_email] E-Mail-Adresse bestätigen
}
link-confirm-why = { $purpose ->
    [change_email] Ab jetzt melden Sie sich mit dieser Adresse an.
   *[verify_email] Diese Adresse gehört Ihnen. Wenn Sie gerade etwas an Ihrem Konto ändern, bestätigen Sie damit auch Ihre Identität. Wenn Sie die E-Mail nicht angefordert haben, verlassen Sie diese Seite: Möglicherweise hat jemand anderes diesen Browser benutzt.
}
link-confirm-button = { $purpose ->
    [change_email] Adresse ändern
   *[verify_email] Adresse bestätigen
}
link-invalid-title = Dieser Link funktioniert nicht
link-invalid-factor = Er wurde bereits verwendet, oder der Passkey bzw. die App, die er bestätigen soll, wurde entfernt oder ersetzt.
link-invalid-factor-next = Auf der Seite „Sicherheit“ sehen Sie, was eingerichtet ist.
link-invalid-security = Seite „Sicherheit“ öffnen
link-invalid-why = Er wurde bereits verwendet oder ist abgelaufen. Möglicherweise wurde er durch einen neueren Link ersetzt.
link-invalid-ask-again = Fordern Sie einen neuen an. Wenn Sie ihn schon verwendet haben, melden Sie sich stattdessen an.
link-invalid-next = Wenn Sie ein Konto haben, melden Sie sich an: Vielleicht ist schon alles erledigt. Für einen neuen Link wiederholen Sie den Schritt, durch den Sie diesen erhalten haben, oder fragen Sie die Person, die Sie eingeladen hat.
link-invalid-new = Neuen Link anfordern
link-other-title = Dieser Link ist für ein anderes Konto
link-other-as = Sie sind als <strong>{ $email }</strong> angemeldet.
link-other-next = Melden Sie sich ab und dann mit dem Konto an, zu dem dieser Link gehört. Der Link bleibt gültig.

link-password-title = Passwort festlegen
link-password-effect = { $has_second_factor ->
    [true] Dieser Link funktioniert nur einmal. Er beendet alle anderen Sitzungen und widerruft alle Tokens dieses Kontos. Melden Sie sich danach mit dem neuen Passwort an und verwenden Sie Ihren Passkey, Ihre App oder einen Wiederherstellungscode.
   *[false] Dieser Link funktioniert nur einmal. Er beendet alle anderen Sitzungen und widerruft alle Tokens dieses Kontos. Danach sind Sie hier angemeldet.
}
link-password-button = Passwort festlegen
link-admin-title = Ersten Administrator einrichten
link-admin-why = Es gibt noch keinen Administrator. Dieses Konto wird der erste.
link-admin-has-account = Wenn Sie sich bereits registriert haben, geben Sie die Adresse und das Passwort Ihres Kontos ein.
link-admin-once = Dieser Link funktioniert nur einmal und nur, solange es keinen Administrator gibt.
link-admin-own-password = Passwort Ihres Kontos
link-admin-become = Administrator werden
link-admin-create = Administratorkonto erstellen
link-admin-other-password = Zu dieser Adresse gibt es bereits ein Konto mit einem anderen Passwort.

recover-title = Neues Passwort festlegen
recover-first-title = Wählen Sie Ihr Passwort
recover-welcome = Willkommen bei { $name }
recover-first-for = Wählen Sie ein Passwort für <strong>{ $email }</strong>
recover-effect = { $keeps_factor ->
    [true] Dadurch werden alle anderen Sitzungen beendet und Zugriffstokens, Passkeys und Authenticator-Apps entfernt – außer dem Passkey oder der App, die Sie hier verwenden. Sie können sie danach wieder hinzufügen. In manchen Apps bleiben Sie jedoch möglicherweise angemeldet.
   *[false] Dadurch werden alle anderen Sitzungen beendet und Zugriffstokens, Passkeys und Authenticator-Apps entfernt. Sie können sie danach wieder hinzufügen. In manchen Apps bleiben Sie jedoch möglicherweise angemeldet.
}
recover-codes-kept = Ihre Wiederherstellungscodes bleiben gültig, es sei denn, Sie verwenden hier einen davon. Dann werden alle Ihre Passkeys, Ihre App und die übrigen Codes entfernt, und die zweistufige Überprüfung wird ausgeschaltet.
recover-codes-removed = Auch Ihre Wiederherstellungscodes werden entfernt.
recover-new-password = Neues Passwort
recover-code = Code
recover-code-hint = Verwenden Sie einen Code aus Ihrer Authenticator-App oder einen Ihrer Wiederherstellungscodes.
recover-button = Passwort festlegen
recover-with-passkey = Passwort mit Passkey festlegen
recover-use-code = Stattdessen Code verwenden
recover-use-passkey = Passkey statt Code verwenden
recover-lost-all = Gerät und Codes verloren? Ein Administrator kann die zweistufige Überprüfung zurücksetzen.

## The second step of a sign-in, and confirming that it is you.

passkey-use = Passkey verwenden
passkey-needs-script = Passkeys benötigen JavaScript, das in diesem Browser deaktiviert ist.
passkey-known = Auf diesem Gerät gibt es bereits einen Passkey für Sie.
factor-not-now = Jetzt nicht

second-step-service = Weiter zu <strong>{ $service }</strong>
second-step-app-code = Code aus Ihrer Authenticator-App
second-step-recovery-code = Wiederherstellungscode
second-step-recovery-hint = Diese Codes haben Sie beim Einrichten der zweistufigen Überprüfung gespeichert. Jeder funktioniert nur einmal.
second-step-passkey = Dieses Konto hat einen Passkey. Ihr Gerät fragt nach Ihrem Fingerabdruck, Ihrem Gesicht oder der Geräte-PIN.
second-step-use-app = Stattdessen Authenticator-App verwenden
second-step-no-codes = Keine Codes mehr? Ein Administrator kann die zweistufige Überprüfung zurücksetzen.
second-step-lost = Gerät verloren? <recovery>Wiederherstellungscode verwenden</recovery>
second-step-lost-without-codes = Gerät verloren? Ein Administrator kann die zweistufige Überprüfung zurücksetzen.
second-step-wrong-passkey = Dieser Passkey wurde nicht akzeptiert. Versuchen Sie es erneut oder wählen Sie eine andere Methode.
second-step-wrong-app-code = Dieser Code ist falsch oder wurde bereits verwendet. Die App zeigt alle 30 Sekunden einen neuen an.
second-step-wrong-recovery-code = Dieser Wiederherstellungscode ist falsch oder wurde bereits verwendet. Jeder funktioniert nur einmal.

confirm-title = Bestätigen Sie Ihre Identität
confirm-to-continue = Bestätigen Sie Ihre Identität, um fortzufahren
confirm-to-continue-to = Bestätigen Sie Ihre Identität, um zu { $service } zu gelangen
confirm-to-change-email = Bestätigen Sie Ihre Identität, um Ihre E-Mail-Adresse zu ändern
confirm-to-set-password = Bestätigen Sie Ihre Identität, um ein neues Passwort festzulegen
confirm-to-delete-account = Bestätigen Sie Ihre Identität, um Ihr Konto zu löschen
confirm-to-add-app = Bestätigen Sie Ihre Identität, um eine Authenticator-App hinzuzufügen
confirm-to-add-passkey = Bestätigen Sie Ihre Identität, um einen Passkey hinzuzufügen
confirm-to-remove-app = Bestätigen Sie Ihre Identität, um Ihre Authenticator-App zu entfernen
confirm-to-remove-passkey = Bestätigen Sie Ihre Identität, um den Passkey „{ $name }“ zu entfernen
confirm-to-remove-lost = Bestätigen Sie Ihre Identität, um zu entfernen, was Sie verloren haben
confirm-to-make-codes = Bestätigen Sie Ihre Identität, um neue Wiederherstellungscodes zu erstellen
confirm-to-choose-second-step = { $demanded ->
    [true] Bestätigen Sie Ihre Identität, um die zweistufige Überprüfung zu aktivieren
   *[false] Bestätigen Sie Ihre Identität, um die zweistufige Überprüfung zu deaktivieren
}
confirm-to-connect = Bestätigen Sie Ihre Identität, um ein externes Konto zu verknüpfen
confirm-to-disconnect = Bestätigen Sie Ihre Identität, um die Verknüpfung mit Ihrem Konto bei { $provider } zu entfernen
confirm-to-make-token = Bestätigen Sie Ihre Identität, um ein Token zu erstellen
confirm-to-make-key = Bestätigen Sie Ihre Identität, um einen Schlüssel zu erstellen
confirm-to-make-guest-link = Bestätigen Sie Ihre Identität, um einen Gastlink zu erstellen
confirm-to-end-key = Bestätigen Sie Ihre Identität, um den Schlüssel „{ $name }“ zu widerrufen
confirm-to-end-guest-link = Bestätigen Sie Ihre Identität, um den Gastlink „{ $name }“ zu widerrufen
confirm-to-end-token = Bestätigen Sie Ihre Identität, um das Token „{ $name }“ zu widerrufen
confirm-to-invite = Bestätigen Sie Ihre Identität, um jemanden einzuladen
confirm-to-withdraw = Bestätigen Sie Ihre Identität, um eine Einladung zurückzuziehen
confirm-to-change-group = Bestätigen Sie Ihre Identität, um die Gruppe zu ändern
confirm-to-change-app = Bestätigen Sie Ihre Identität, um die App zu ändern
confirm-to-change-access = Bestätigen Sie Ihre Identität, um Zugriffsregeln zu ändern
confirm-to-change-settings = Bestätigen Sie Ihre Identität, um die Einstellungen zu ändern
confirm-to-approve = Bestätigen Sie Ihre Identität, um { $email } freizuschalten
confirm-to-disable = Bestätigen Sie Ihre Identität, um { $email } zu deaktivieren
confirm-to-enable = Bestätigen Sie Ihre Identität, um { $email } zu aktivieren
confirm-to-make-admin = Bestätigen Sie Ihre Identität, um { $email } zum Administrator zu machen
confirm-to-remove-admin = Bestätigen Sie Ihre Identität, um { $email } die Administratorrolle zu entziehen
confirm-to-reset-factors = Bestätigen Sie Ihre Identität, um die Passkeys, die App und die Codes von { $email } zu entfernen
confirm-to-sign-out-user = Bestätigen Sie Ihre Identität, um { $email } abzumelden
confirm-to-recover-user = Bestätigen Sie Ihre Identität, damit { $email } ein neues Passwort festlegen kann
confirm-to-delete-user = Bestätigen Sie Ihre Identität, um { $email } zu löschen
confirm-to-set-groups = Bestätigen Sie Ihre Identität, um die Gruppen von { $email } zu ändern
confirm-to-change-user = Bestätigen Sie Ihre Identität, um das Konto von { $email } zu ändern
confirm-why = Das schützt { $email }, falls eine andere Person Ihren Browser benutzt.
confirm-code = Code aus Ihrer Authenticator-App oder Wiederherstellungscode
confirm-password = Passwort
confirm-continue = Weiter
confirm-with-provider = Weiter mit { $provider }
confirm-by-mail = Die Bestätigung ist auch über einen Link in einer E-Mail an { $email } möglich.
confirm-send-mail = E-Mail senden
confirm-use-code = Mit Code bestätigen
confirm-mailed = Wir haben eine E-Mail an { $email } gesendet. Öffnen Sie den Link darin in diesem Browser und fahren Sie dann hier fort.
confirm-no-password = Dieses Konto hat noch kein Passwort. Legen Sie über einen Link von einem Administrator eines fest und bestätigen Sie damit Ihre Identität.
confirm-no-password-command = Auf dem Server gibt dieser Befehl den Link aus: <code>{ $command }</code>
confirm-wrong-password = Das ist nicht Ihr Passwort.
confirm-wrong-code = Dieser Code ist falsch oder wurde bereits verwendet.
confirm-wrong-passkey = Dieser Passkey wurde nicht akzeptiert.

confirm-factor-title = { $step ->
    [true] Zweistufige Überprüfung aktivieren
   *[false] Passkey bestätigen
}
confirm-factor-explained = { $step ->
    [true] Ab jetzt brauchen Sie zum Anmelden zusätzlich den Passkey oder die App, die Sie gerade hinzugefügt haben. Wenn Sie nichts hinzugefügt haben, kennt jemand anderes Ihr Passwort: Verlassen Sie diese Seite und ändern Sie es.
   *[false] Danach zählt er als zwei Faktoren und bleibt erhalten, wenn Sie Ihr Passwort ändern. Wenn Sie keinen hinzugefügt haben, kennt jemand anderes Ihr Passwort: Verlassen Sie diese Seite und ändern Sie es.
}
confirm-factor-code = Code aus Ihrer neuen App oder neuer Wiederherstellungscode
confirm-factor-code-hint = Jeder Code gilt nur einmal. Zeigt Ihre App noch den zuvor eingegebenen an, warten Sie auf den nächsten.
confirm-factor-submit = Bestätigen
confirm-factor-with-passkey = Mit neuem Passkey bestätigen

## Passwords, passkeys, authenticator apps and recovery codes of an account.

offer-title = Nächstes Mal schneller anmelden
offer-explained = Mit einem Passkey melden Sie sich per Fingerabdruck, Gesichtserkennung oder mit der PIN dieses Geräts an. Ihr Passwort funktioniert weiterhin.
offer-accept = Passkey erstellen
offer-effects = Erstellen Sie ihn nur auf einem Gerät, das Ihnen gehört. Auf Ihren anderen Geräten werden Sie dabei einmalig abgemeldet.
offer-confirm = Öffnen Sie danach den Link, den wir Ihnen per E-Mail senden. Bis dahin ist der Passkey nicht bestätigt und wird entfernt, wenn ein neues Passwort festgelegt wird.
offer-decline = Nein danke, weiter
offer-decline-to = Nein danke, weiter zu { $service }

lost-title = Haben Sie Ihr Gerät verloren?
lost-codes-left = { $count ->
    [0] Sie haben sich mit Ihrem letzten Wiederherstellungscode angemeldet.
    [one] Sie haben sich mit einem Wiederherstellungscode angemeldet. 1 Code ist noch übrig.
   *[other] Sie haben sich mit einem Wiederherstellungscode angemeldet. { $count } Codes sind noch übrig.
}
lost-choose = Wählen Sie aus, was Sie verloren haben, damit niemand sonst es verwenden kann.
lost-device = { $kind ->
    [passkey] Passkey <strong>{ $name }</strong>, hinzugefügt am { $added }
   *[totp] <strong>Authenticator-App</strong>, hinzugefügt am { $added }
}
lost-replace = Durch neuen Passkey ersetzen
lost-remove = Nur entfernen
lost-remove-hint = { $required ->
    [true] Ein Passkey oder eine App muss erhalten bleiben. Sie können auch <app>eine neue Authenticator-App einrichten</app>.
   *[false] Wenn Sie Ihren letzten Passkey oder Ihre letzte App nur entfernen, wird die zweistufige Überprüfung deaktiviert. Sie können auch <app>eine neue Authenticator-App einrichten</app>.
}
lost-nothing-chosen = Wählen Sie zuerst aus, was Sie verloren haben.
lost-nothing = Nichts verloren, weiter
lost-nothing-to = Nichts verloren, weiter zu { $service }

security-title = Sicherheit
security-continue-to = Weiter zu { $service }
security-did-password = Ihr Passwort wurde geändert, und Ihre anderen Sitzungen wurden beendet.
security-did-disconnected = Ihr Passwort wurde geändert, und Ihre anderen Sitzungen wurden beendet. Ihre externen Konten sind nicht mehr verknüpft: Verknüpfen Sie sie erneut, wenn Sie sich damit anmelden. Gruppen von dort erhalten Sie bei der nächsten Anmeldung mit diesen Konten zurück.
security-did-added = Ab jetzt können Sie sich damit anmelden. Ihre anderen Sitzungen wurden beendet.
security-did-removed = Die Anmeldemethode wurde entfernt, und Ihre anderen Sitzungen wurden beendet.
security-did-chosen = Ihre Auswahl wurde gespeichert, und Ihre anderen Sitzungen wurden beendet.
security-did-mail = Wir haben Ihnen eine E-Mail gesendet. Öffnen Sie zum Abschluss den Link darin.
security-did-confirmed = Die Anmeldemethode ist bestätigt und gilt ab jetzt.
security-did-confirm-nothing = Es gibt nichts zu bestätigen: Was Sie hinzugefügt hatten, wurde entfernt.
security-did-shown = Diese Codes wurden einmalig angezeigt. Erstellen Sie neue, wenn Sie sie nicht gespeichert haben.
security-did-proved = Danke. Geben Sie jetzt das neue Passwort ein.
security-did-recovered = Ihr Passwort ist festgelegt. Ihre Passkeys, Ihre App und Ihre Wiederherstellungscodes wurden entfernt, daher ist die zweistufige Überprüfung aus. Fügen Sie wieder einen Passkey oder eine App hinzu.
security-did-expired = Das hat zu lange gedauert. Bitte beginnen Sie von vorn.
security-factor-required = { $name } verlangt eine zweite Methode zur Bestätigung Ihrer Identität. Fügen Sie einen Passkey oder eine Authenticator-App hinzu, um fortzufahren.
security-mail-title = Ein Schritt fehlt noch
security-mail-passkey = Mit Ihrem neuen Passkey können Sie sich bereits anmelden. Damit er bei einer Passwortänderung erhalten bleibt und für die zweistufige Überprüfung gilt, öffnen Sie den Link in der E-Mail an { $email }.
security-mail-second-step = Öffnen Sie den Link in der E-Mail, die wir an { $email } gesendet haben. Ab dann gilt, was Sie hinzugefügt haben, und Ihr Passwort allein reicht nicht mehr aus.
security-mail-again = E-Mail erneut senden
security-mail-missing = Wenn keine E-Mail ankommt, bitten Sie einen Administrator um einen Link zum Festlegen eines neuen Passworts. Was Sie direkt danach hinzufügen, gilt sofort.
security-next-title = Ihre nächste Anmeldung
security-next-plain = { $password ->
    [true] Ihr Passwort reicht aus.
   *[false] Sie haben weder ein Passwort noch einen Passkey. Fügen Sie eines von beiden hinzu, damit Sie sich hier jederzeit anmelden können.
}
security-next-passkey = { $password ->
    [true] Verwenden Sie einen Passkey oder Ihr Passwort. Eines von beiden reicht aus.
   *[false] Verwenden Sie einen Passkey. Ihre anderen Anmeldemethoden funktionieren auch ohne ihn.
}
security-next-demanded-passkey = { $app ->
    [true] Ein Passkey reicht aus. Nach Ihrem Passwort brauchen Sie zusätzlich einen Passkey oder einen Code aus Ihrer App.
   *[false] Ein Passkey reicht aus, Ihr Passwort allein nicht: Auf einem Gerät ohne Passkey brauchen Sie zusätzlich einen Wiederherstellungscode.
}
security-next-demanded-app = Nach Ihrem Passwort brauchen Sie einen Code aus Ihrer Authenticator-App.
security-step-on = Zweistufige Überprüfung an
security-step-off = Zweistufige Überprüfung aus
security-step-explained = Mit der zweistufigen Überprüfung kann sich selbst jemand, der Ihr Passwort erfährt, nicht anmelden. Sie brauchen dann auf jedem Gerät einen Passkey oder einen Wiederherstellungscode.
security-step-demand = Zweistufige Überprüfung aktivieren
security-step-end = Zweistufige Überprüfung deaktivieren
security-step-end-question = Dann reicht Ihr Passwort allein zum Anmelden – für Sie und für alle anderen, die es kennen. Alle Ihre anderen Sitzungen werden beendet.
security-step-end-yes = Ja, deaktivieren
security-step-by-policy = { $name } verlangt die zweistufige Überprüfung.
security-step-impossible = Für die zweistufige Überprüfung nach dem Passwort müssen Sie einen Passkey oder eine Authenticator-App hinzufügen und bestätigen.
security-added = Hinzugefügt am { $added }
security-added-used = Hinzugefügt am { $added }, zuletzt verwendet am { $used }
security-unconfirmed = Nicht bestätigt
security-remove = Entfernen
security-remove-yes = Ja, entfernen
security-passkeys-title = Passkeys
security-passkeys-explained = Melden Sie sich per Fingerabdruck, Gesichtserkennung oder mit der PIN Ihres Geräts an. Ein Passkey ersetzt das Passwort und den Code. Er lässt sich nicht erraten, und gefälschte Seiten können ihn nicht stehlen.
security-passkey-add = Passkey hinzufügen
security-passkey-required = Sie brauchen ihn hier. Um ihn zu entfernen, fügen Sie zuerst einen anderen Passkey oder eine App hinzu.
security-passkey-remove-question = Sie können sich dann nicht mehr mit diesem Passkey anmelden. Alle Ihre anderen Sitzungen werden beendet.
security-app-title = Authenticator-App
security-app-explained = Eine App auf Ihrem Smartphone zeigt alle 30 Sekunden einen neuen Code an. Sie geben ihn nach Ihrem Passwort ein.
security-app-add = Authenticator-App hinzufügen
security-app-move = Zu anderer App wechseln
security-app-required = Sie brauchen sie hier. Um sie zu entfernen, fügen Sie zuerst einen Passkey hinzu.
security-app-remove-question = Sie können sich dann nicht mehr mit Codes aus dieser App anmelden. Alle Ihre anderen Sitzungen werden beendet.
security-codes-title = Wiederherstellungscodes
security-codes-explained = Wenn Sie Ihr Gerät verlieren, ersetzt jeder dieser Codes es einmal bei der zweistufigen Überprüfung.
security-codes-few = Sie haben nur noch wenige Codes. Erstellen Sie neue, bevor Sie sie brauchen.
security-codes-none = Sie haben keine Codes. Erstellen Sie welche, bevor Sie sie brauchen.
security-codes-left = Verbleibende Codes: { $count }, erstellt am { $made }
security-codes-new = Neue Codes erstellen
security-codes-new-question = Ihre bisherigen Codes funktionieren dann nicht mehr.
security-codes-new-yes = Ja, neue Codes erstellen
security-providers-title = Externe Konten
security-providers-explained = Melden Sie sich mit einem Konto an, das Sie bereits haben.
security-connected = Verknüpft am { $connected }
security-connected-used = Verknüpft am { $connected }, zuletzt verwendet am { $used }
security-provider-connect = { $provider } verknüpfen
security-provider-remove-question = { $waiting ->
    [true] Sie können sich hier dann nicht mehr mit diesem { $provider }-Konto anmelden. Alle Ihre anderen Sitzungen werden beendet, und Anmeldemethoden, die Sie noch nicht per E-Mail bestätigt haben, werden entfernt.
   *[false] Sie können sich hier dann nicht mehr mit diesem { $provider }-Konto anmelden. Alle Ihre anderen Sitzungen werden beendet.
}
security-password-title = Passwort
security-password-explained = { $password ->
    [true] Ein neues Passwort beendet alle Ihre anderen Sitzungen.
   *[false] Sie melden sich ohne Passwort an. Wenn Sie eines festlegen, werden alle Ihre anderen Sitzungen beendet.
}
security-password-disconnects = Außerdem wird die Verknüpfung mit Ihren externen Konten aufgehoben. Sie können sie danach erneut verknüpfen. Gruppen von dort erhalten Sie bei der nächsten Anmeldung mit diesen Konten zurück.
security-password-removes = Außerdem werden Anmeldemethoden entfernt, die Sie noch nicht per E-Mail bestätigt haben.
security-password-keeps = Ihre anderen Passkeys bleiben erhalten: Entfernen Sie alle, die Sie nicht kennen.
security-password-current = Aktuelles Passwort
security-password-in-directory = Es gilt Ihr Passwort aus dem Verzeichnis Ihrer Organisation. Ändern Sie es dort.
security-password-new = Neues Passwort
security-password-change = Passwort ändern
security-password-set = Passwort festlegen
security-password-end-tokens = { $count ->
    [one] Auch mein Token, meinen Schlüssel oder Gastlink widerrufen: Wer damit zugreift, verliert den Zugriff
   *[other] Auch meine { $count } Tokens, Schlüssel und Gastlinks widerrufen: Wer sie verwendet, verliert den Zugriff
}
security-wrong-password = Das ist nicht Ihr aktuelles Passwort.

new-passkey-explained = Ihr Gerät fragt nach Ihrem Fingerabdruck, Ihrem Gesicht oder der Geräte-PIN. Nichts davon verlässt das Gerät.
new-passkey-next-time = { $compulsory ->
    [true] Nächstes Mal melden Sie sich mit dem Passkey an. Ein Passwort allein reicht nicht aus.
   *[false] Nächstes Mal melden Sie sich mit dem Passkey an. Auf anderen Geräten melden Sie sich wie bisher an.
}
new-passkey-name = Name
new-passkey-name-hint = Zum Unterscheiden Ihrer Passkeys, zum Beispiel: Smartphone
new-passkey-submit = Passkey erstellen
new-passkey-unsupported = Wenn keine Schaltfläche erscheint, unterstützt dieser Browser keine Passkeys. <app>Stattdessen Authenticator-App hinzufügen</app>

new-app-next-time = Ab dann brauchen Sie nach Ihrem Passwort einen Code aus der App.
new-app-replaces = Die neue App ersetzt Ihre bisherige. Deren Codes funktionieren dann nicht mehr.
new-app-scan = Scannen Sie diesen Code mit einer Authenticator-App. Auch viele Passwortmanager eignen sich dafür.
new-app-qr = QR-Code für Ihre Authenticator-App
new-app-here = Ist die App auf diesem Gerät? <open>Öffnen Sie sie hier</open> oder geben Sie diesen Schlüssel ein:
new-app-wait = Warten Sie, bis Ihre App den nächsten Code anzeigt. Wenn sie für diese Website keinen anzeigt, <again>beginnen Sie von vorn</again>.
new-app-code = Code, den die App gerade anzeigt
new-app-submit = App hinzufügen

recovery-codes-title = Ihre Wiederherstellungscodes
recovery-codes-explained = Diese Codes ersetzen bei der zweistufigen Überprüfung ein verlorenes Gerät. Jeder funktioniert nur einmal. <strong>Die Codes werden nur jetzt angezeigt.</strong>
recovery-codes-owner = { $name }, { $email }
recovery-codes-save = Speichern Sie sie in Ihrem Passwortmanager oder drucken Sie diese Seite aus.
recovery-codes-wait = Ein Schritt fehlt noch: Öffnen Sie den Link in der E-Mail, die wir an { $email } gesendet haben.
recovery-codes-saved = Ich habe sie gespeichert

## The other pages of one's own account.

account-title = Ihr Konto

account-tab-profile = Profil
account-tab-security = Sicherheit
account-tab-sessions = Sitzungen
account-tab-apps = Apps
account-tab-tokens = Tokens

account-home-welcome-name = Willkommen, { $name }
account-home-welcome = Willkommen
account-home-lead = Sie sind auf allen Servern angemeldet, die diese Sitzung gemeinsam nutzen.
account-home-waits = Ihr Konto wartet auf Freischaltung. Sobald ein Administrator es freigeschaltet hat, können Sie die Dienste öffnen, für die diese Anmeldung gilt.
account-home-name = Name
account-home-email = E-Mail
account-home-to-demo = Zur Demo

account-profile-waits = Ihr Konto wartet auf Freischaltung. Diese Seite können Sie schon nutzen. Sobald ein Administrator Ihr Konto freigeschaltet hat, können Sie die Dienste öffnen, für die diese Anmeldung gilt.
account-profile-name = Name
account-profile-unsaved = Sie mussten sich erneut anmelden, daher ist Ihr Name noch nicht gespeichert. Prüfen und speichern Sie ihn.
account-profile-save-names = Namen speichern
account-profile-details = Angaben
account-profile-username-hint = Sie können sich damit anmelden.
account-profile-fixed = Ein Administrator kann das ändern.
account-profile-in-directory = Ihr Name und Ihre E-Mail-Adresse stammen aus dem Verzeichnis Ihrer Organisation. Ändern Sie sie dort.
account-profile-save-details = Angaben speichern

account-email = E-Mail-Adresse
account-email-confirmed = Bestätigt
account-email-unconfirmed = Nicht bestätigt
account-email-confirm = Diese Adresse ist noch nicht bestätigt, daher sehen Dienste sie nicht. <send>Bestätigungs-E-Mail senden</send>
account-email-admin-confirms = Dienste sehen Ihre Adresse, sobald ein Administrator bestätigt hat, dass sie Ihnen gehört.
account-email-hint = { $mail ->
    [true] Damit melden Sie sich an. Zum Bestätigen einer neuen Adresse senden wir Ihnen einen Link per E-Mail.
   *[false] Damit melden Sie sich an.
}
account-email-change = Adresse ändern

account-data = Ihre Daten
account-data-hint = Sie sind seit dem { $date } Mitglied. Die Datei enthält die Daten Ihres Kontos, aber nicht das Protokoll Ihrer Aktivitäten. Dienste speichern ihre eigenen Daten.
account-data-download = Daten herunterladen

account-delete = Konto löschen
account-delete-question = Dadurch wird Ihr Konto gelöscht, alle Ihre Sitzungen werden beendet und alle Ihre Tokens widerrufen. Das lässt sich nicht rückgängig machen.
account-delete-which = Sie löschen das Konto { $email }.
account-delete-yes = Ja, mein Konto löschen

account-deleted = Ihr Konto wurde gelöscht
account-deleted-lead = Sie sind überall abgemeldet. In manchen Apps bleiben Sie jedoch möglicherweise angemeldet. Dienste, die Sie genutzt haben, speichern möglicherweise eigene Daten: Bitten Sie dort um die Löschung.
account-deleted-to-start = Zur Startseite

account-connect-title = Konto verknüpfen
account-connect-question = Ihr Konto bei { $provider } verknüpfen?
account-connect-effect = Ab jetzt können Sie sich damit als { $email } anmelden. Ihre anderen Sitzungen werden beendet. Fahren Sie nur fort, wenn dieses Konto bei { $provider } Ihnen gehört.
account-connect = Verknüpfen
account-connect-not-now = Jetzt nicht

account-sessions = Wo Sie angemeldet sind
account-sessions-hint = Beenden Sie jede Sitzung, die Sie nicht kennen, und <change>ändern Sie dann Ihr Passwort</change>.
account-sessions-short-for-roles = Konten mit einer Rolle, wie dieses, erhalten hier immer eine kurze Sitzung, auch mit „Auf diesem Gerät angemeldet bleiben“.
account-sessions-current = Diese Sitzung
account-sessions-end-others = Alle anderen beenden
account-sessions-end-question = Dadurch werden Sie überall außer hier abgemeldet. In manchen Apps bleiben Sie jedoch möglicherweise angemeldet.
account-sessions-end-yes = Ja, beenden

account-apps-title = Verknüpfte Apps
account-apps = Apps, die wissen, wer Sie sind
account-apps-none = Keine verknüpften Apps
account-apps-hint = Bei diesen Apps haben Sie sich mit diesem Konto angemeldet. Wenn Sie den Zugriff einer App beenden, bleiben Sie dort möglicherweise angemeldet, bis deren eigene Sitzung endet. Sie können sich dort jederzeit wieder anmelden.
account-apps-current = Diese Sitzung
account-apps-since = { $offline ->
    [true] Seit dem { $date }, auch wenn Sie abgemeldet sind
   *[false] Seit dem { $date }
}
account-apps-receives = Erhält
account-apps-end = Zugriff von { $app } beenden
account-apps-none-hint = Hier erscheinen Apps, bei denen Sie sich mit diesem Konto anmelden.

account-tokens = Ihre Tokens
account-tokens-none = Noch keine Tokens
account-tokens-new = { $kind ->
    [key] Ihr neuer Schlüssel
    [guest_link] Ihr neuer Gastlink
   *[token] Ihr neues Token
}
account-tokens-copy = Bitte jetzt kopieren: Dieser Wert wird nur einmal angezeigt.
account-tokens-hint = Mit Tokens können Programme ohne Ihr Passwort in Ihrem Namen handeln. Ein Token gilt, bis es abläuft oder Sie es mit „Beenden“ widerrufen. Wenn Sie Ihr Passwort ändern, entscheiden Sie, ob auch Ihre Tokens widerrufen werden. Setzen Sie es über einen Link zurück, werden sie widerrufen.
account-tokens-until = Für { $scopes }, bis { $date }
account-tokens-endless = Für { $scopes }, unbefristet
account-tokens-used = Erstellt am { $created }, zuletzt verwendet am { $used }
account-tokens-unused = Erstellt am { $created }, nie verwendet
account-tokens-end = { $kind ->
    [key] Beenden: Schlüssel { $name } widerrufen
    [guest_link] Beenden: Gastlink { $name } widerrufen
   *[token] Beenden: Token { $name } widerrufen
}
account-tokens-create-title = Token erstellen
account-tokens-name = Name
account-tokens-valid-for = Endet nach
account-tokens-year = einem Jahr
account-tokens-never = meinem Widerruf
account-tokens-scopes = Was darf es tun?
account-tokens-scope-profile = Sehen, wer Sie sind
account-tokens-scope-sessions = Ihre Sitzungen auflisten und beenden
account-tokens-scope-admin = Als Administrator handeln
account-tokens-scope-settings = Einstellungen, Gruppen und Apps ändern
account-tokens-scope-people = Benutzerkonten verwalten, soweit Ihre Rolle es erlaubt
account-tokens-scope-read-settings = Einstellungen, Gruppen und Apps lesen
account-tokens-scope-activity = Audit-Protokoll lesen
account-tokens-create = Token erstellen

account-keys = Schlüssel für Apps
account-keys-hint = Ein Schlüssel ist für Smartphone-Apps oder Programme gedacht, die die Anmeldeseite nicht anzeigen können. Er öffnet für Sie genau eine App und sonst nichts.
account-keys-how = Wenn das Programm nach Benutzername und Passwort fragt, geben Sie einen beliebigen Namen und als Passwort diesen Schlüssel ein. Wenn Sie einen Header hinzufügen können, nennen Sie ihn Sojourn-Token und tragen Sie diesen Schlüssel als Wert ein.
account-keys-create-title = Schlüssel erstellen
account-keys-only = Adresse der App
account-keys-only-hint = Zum Beispiel photos.example.com oder, nur für diesen Teil, files.example.com/dav.
account-keys-name-hint = Wo Sie ihn verwenden, zum Beispiel „Mein Smartphone“.
account-keys-create = Schlüssel erstellen

account-guest-links = Gastlinks
account-guest-links-hint = Mit einem Gastlink können Personen ohne Konto eine Seite ansehen, die Sie öffnen können. Wenn Sie ihn widerrufen, verlieren diese Personen sofort den Zugriff.
account-guest-links-how = Senden Sie ihn nur an Personen, die die Seite sehen dürfen: Jeder, der den Link hat, kann ihn verwenden.
account-guest-links-left = { $count ->
    [0] Keine Nutzungen mehr übrig. Gäste, die ihn geöffnet haben, haben weiterhin Zugriff.
    [one] { $count } von { $all } Nutzungen übrig
   *[other] { $count } von { $all } Nutzungen übrig
}
account-guest-links-create-title = Gastlink erstellen
account-guest-links-url = Adresse der Seite
account-guest-links-url-hint = Kopieren Sie sie aus Ihrem Browser. Gäste können auch alles öffnen, was darunter liegt, etwa /2026/may unter /2026. Was nach einem ? oder # steht, schränkt den Zugriff der Gäste nicht ein.
account-guest-links-also = Weitere Teile der App
account-guest-links-also-hint = Wenn die Seite Bilder oder Stile aus anderen Teilen braucht, geben Sie diese Teile an, etwa /assets /images.
account-guest-links-uses = Wie oft darf er verwendet werden?
account-guest-links-uses-hint = Jede Nutzung gibt einem Browser Zugriff, bis der Link abläuft.
account-guest-links-name-hint = Gäste sehen ihn nicht.
account-guest-links-create = Gastlink erstellen

guest-title = Eine Seite wurde mit Ihnen geteilt
guest-lead = Mit diesem Link können Sie bis zum { $date } ohne Konto eine Seite auf { $host } öffnen.
guest-uses = { $count ->
    [one] Er kann noch einmal verwendet werden. Öffnen Sie ihn in dem Browser, in dem Sie die Seite ansehen möchten.
   *[other] Er kann noch { $count }-mal verwendet werden.
}
guest-open = Seite öffnen
guest-again = Haben Sie diesen Link in diesem Browser schon verwendet? <page>Direkt zur Seite</page>
guest-used-title = Dieser Link ist aufgebraucht
guest-used-text = Er kann keinem weiteren Browser Zugriff geben. Bitten Sie die Person, die ihn gesendet hat, um einen neuen.
guest-invalid-title = Dieser Link funktioniert nicht
guest-invalid-text = Er ist abgelaufen, wurde widerrufen oder ist unvollständig. Bitten Sie die Person, die ihn gesendet hat, um einen neuen.

account-did-details = Ihre Angaben wurden gespeichert.
account-did-names = Ihr Name wurde gespeichert.
account-did-address = Ihre E-Mail-Adresse wurde in { $email } geändert.
account-did-email = Ihre E-Mail-Adresse ist bestätigt.
account-did-proved = Danke. Geben Sie jetzt die neue E-Mail-Adresse ein.
account-did-end-session = Die Sitzung wurde beendet.
account-did-end-others = Alle Ihre anderen Sitzungen wurden beendet.
account-did-gone = Die Sitzung war bereits beendet.
account-did-end-app = Die App hat keinen Zugriff mehr auf Ihr Konto.
account-did-shown = Neue Tokens, Schlüssel und Gastlinks werden nur fünf Minuten lang angezeigt. Wenn Sie den Wert nicht gespeichert haben, beenden Sie den Eintrag und erstellen Sie einen neuen.
account-did-end-token = Das Token ist nicht mehr gültig.
account-did-end-key = Der Schlüssel ist nicht mehr gültig.
account-did-end-guest-link = Der Gastlink ist nicht mehr gültig, und seine Gäste haben keinen Zugriff mehr.

account-wrong-lifetime = Wählen Sie einen der angebotenen Zeiträume.

## The pages of administrators.

admin-history-deleted-admin = Administrator mit gelöschtem Konto
admin-history-operator = Befehl auf einem Knoten
admin-history-approved = Freigeschaltet
admin-history-verified = Freigeschaltet und Adresse bestätigt
admin-history-disabled = Deaktiviert
admin-history-enabled = Aktiviert
admin-history-made-admin = Zum Administrator gemacht
admin-history-removed-admin = Administratorrechte entzogen
admin-history-reset-factors = Passkeys, Apps und Codes entfernt
admin-history-ended-sessions = Alle Sitzungen beendet
admin-history-ended-session = Eine Sitzung beendet
admin-history-groups = Gruppen geändert
admin-history-details = Angaben geändert
admin-history-email = Adresse geändert
admin-history-password = Passwort festgelegt
admin-history-link = Link für neues Passwort erstellt

## The start page with the apps.

start-title = Apps
start-heading = Ihre Apps
start-waiting = Ihr Konto wartet auf Freischaltung. Sobald ein Administrator es freigeschaltet hat, können Sie hier Apps öffnen.
start-no-apps = Für Ihr Konto gibt es noch keine Apps.
start-how-to-add = Apps erscheinen hier, wenn Sie <add>sie hinzufügen</add> oder wenn Zugriffsregeln ihre Hosts nennen.

## Signing in to apps, and what a proxy shows instead of a service.

oauth-consent-title = App zulassen
oauth-consent-heading = Weiter zu { $app }?
oauth-consent-lead = { $app } möchte wissen, wer Sie sind. Sie sind als <strong>{ $email }</strong> angemeldet.
oauth-consent-receives = Die App erhält:
oauth-consent-native = Es geht in einer App auf diesem Gerät weiter. Lassen Sie das nur zu, wenn Sie dort gerade selbst die Anmeldung gestartet haben.
oauth-consent-allow = Zulassen
oauth-consent-deny = Nicht zulassen
oauth-consent-other-account = Das sind nicht Sie? <other>Anderes Konto verwenden</other>
oauth-scope-openid = Eine Kennung Ihres Kontos
oauth-scope-profile = Ihren Namen
oauth-scope-email = Ihre E-Mail-Adresse
oauth-scope-groups = Ihre Gruppen
oauth-scope-offline = Zugriff darauf auch nach Ihrer Abmeldung
oauth-refused-title = Diese App kann Sie nicht anmelden
oauth-refused-text = Die App, die Sie hierher geleitet hat, ist nicht richtig eingerichtet. Informieren Sie deren Betreiber.
oauth-denied-title = Kein Zugriff
oauth-denied-text = Ihr Konto hat keinen Zugriff auf { $app }.
oauth-denied-network = Aus Ihrem aktuellen Netzwerk können Sie { $app } nicht öffnen.
oauth-denied-hint = Wenn Sie Zugriff brauchen, wenden Sie sich an einen Administrator.
oauth-denied-back = Zurück zu { $app }
oauth-continue-at = Es geht auf { $host } weiter.
oauth-departure-title = Einen Moment
oauth-continue = Weiter
oauth-continue-in-app = Es geht in der App weiter.
oauth-signed-out-title = Sie sind abgemeldet
oauth-signed-out-text = Ihre Sitzung wurde beendet – hier und in den Apps, die sie nutzen.
oauth-signed-out-no-way-back = Sie können diese Seite schließen. Für die Betreiber der App: { $why }
oauth-sign-in-again = Erneut anmelden
oauth-request-too-long = Die Anfrage der App ist zu lang.

proxy-signed-in-as = Sie sind als { $email } angemeldet.
proxy-to-account = Ihr Konto
proxy-to-server = Ihre Apps
proxy-other-account = Anderes Konto verwenden
proxy-waiting-title = Freischaltung ausstehend
proxy-waiting-explanation = Ein Administrator muss Ihr Konto freischalten, bevor Sie diese Seite öffnen können.
proxy-waiting-for-app = Ein Administrator muss Ihr Konto freischalten, bevor Sie { $app } öffnen können.
proxy-waiting-advice = Bitte warten Sie auf die Freischaltung und laden Sie diese Seite dann neu.
proxy-forbidden-title = Kein Zugriff
proxy-forbidden-explanation = Sie haben keinen Zugriff auf diese Seite.
proxy-forbidden-in-app = Sie haben keinen Zugriff auf diese Seite von { $app }.
proxy-forbidden-advice = Wenn Sie Zugriff brauchen, wenden Sie sich an einen Administrator.
proxy-uncovered-explanation = Der Zugriff auf diese Seite ist nicht eingerichtet, daher kann niemand sie öffnen.
proxy-uncovered-advice = Prüfen Sie die Adresse. Wenn sie stimmt, wenden Sie sich an einen Administrator: Im Protokoll des Servers steht, was zu tun ist.
proxy-network-explanation = Aus Ihrem aktuellen Netzwerk können Sie diese Seite nicht öffnen.
proxy-network-advice = Verbinden Sie sich mit dem Netzwerk oder dem VPN Ihrer Organisation und versuchen Sie es dann erneut.
proxy-proof-required = Diese Seite erfordert einen zweiten Faktor oder eine kürzlich erfolgte Anmeldung.
proxy-proof-explanation = Sie müssen zuerst Ihre Identität bestätigen, daher wurden Ihre Eingaben nicht gespeichert.
proxy-proof-advice = Um Ihre Eingaben zu behalten, öffnen Sie den Link in einem neuen Tab und bestätigen Sie dort Ihre Identität. Gehen Sie dann in diesem Tab zurück und senden Sie das Formular erneut.
proxy-sign-in-advice = Danach kehren Sie hierher zurück.
proxy-form-explanation = Sie sind nicht angemeldet, daher wurden Ihre Eingaben nicht gespeichert.
proxy-form-advice = Um Ihre Eingaben zu behalten, öffnen Sie den Link in einem neuen Tab und melden Sie sich an. Gehen Sie dann in diesem Tab zurück und senden Sie das Formular erneut.
proxy-entry-title = Sie konnten hier nicht angemeldet werden
proxy-cookies-explanation = Ihr Browser hat das Cookie nicht gesendet, das { $host } benötigt.
proxy-cookies-advice = Erlauben Sie Cookies für diese Website und laden Sie die Seite neu. Wenn das nicht hilft, informieren Sie die Betreiber.
proxy-setup-explanation = Sie sind angemeldet, aber { $host } ist nicht dafür eingerichtet, diese Anmeldung zu akzeptieren.
proxy-setup-advice = Bitte informieren Sie die Betreiber dieser Website.
proxy-ambiguous-title = Mehrdeutige Anfrage
proxy-ambiguous-advice = Prüfen Sie die Adresse oder beginnen Sie auf der Startseite dieser Website.
proxy-ambiguous-host = Der Host dieser Adresse lässt sich nicht mit einer Zugriffsregel abgleichen.
proxy-ambiguous-path = Der Pfad dieser Adresse ist mehrdeutig, daher wird der Zugriff verweigert.
proxy-upstream-down = { $app } ist gerade nicht erreichbar.
proxy-upstream-busy = { $app } erhält gerade zu viele Anfragen.
proxy-upstream-slow = { $app } hat zu lange für die Antwort gebraucht. Es ist unklar, ob Ihre Anfrage ausgeführt wurde.

## Error pages, and errors that any form can have.

error-invalid-credentials = Ungültige Anmeldedaten.
error-wait = Zu viele Versuche. Bitte versuchen Sie es in { $duration } erneut.
error-not-signed-in = Nicht angemeldet.
error-invalid-token = Das Token ist ungültig oder abgelaufen.
error-proof-required = Bestätigen Sie Ihre Identität und versuchen Sie es dann erneut.
error-rate-limited = Zu viele Versuche. Versuchen Sie es in { $seconds } s erneut.
error-store-full = Der Sitzungsspeicher ist voll. Es wurde nichts geändert.
error-quota = Ihre Sitzungen belegen bereits den gesamten Speicher, der einer IP-Adresse oder einem Konto zusteht. Es wurde nichts geändert. Speichern Sie weniger oder melden Sie sich dort ab, wo Sie nicht mehr angemeldet sein müssen.
error-cut-off = Dieser Server hat die Verbindung zu den anderen Servern verloren. Bis sie wieder besteht, können Sie sich weder an- noch abmelden und nichts ändern.
error-outcome-unknown = Es ist unklar, ob der Vorgang ausgeführt wurde. Prüfen Sie das, bevor Sie es erneut versuchen.
error-starting = Dieser Server startet gerade: { $reason }.
error-internal = Interner Fehler. Bitte melden Sie { $id } den Betreibern dieses Servers.

error-page-to-start = Zur Startseite
error-page-sign-in = Anmelden
error-page-retry-in = Bitte versuchen Sie es in { $duration } erneut.
error-page-retry-soon = Bitte versuchen Sie es gleich noch einmal.
error-link-title = Dieser Link funktioniert nicht
error-link-explanation = Er wurde bereits verwendet oder ist abgelaufen.
error-link-advice = Bitten Sie die Person, die ihn gesendet hat, um einen neuen.

error-400-title = Ungültige Anfrage
error-400-explanation = Die Anfrage hat ein ungültiges Format.
error-400-advice = Gehen Sie zurück und versuchen Sie es erneut. Wenn das nicht hilft, löschen Sie die Cookies dieser Website.
error-401-title = Bitte melden Sie sich an
error-401-explanation = Diese Seite ist nur für angemeldete Personen.
error-403-title = Nicht erlaubt
error-403-explanation = Dazu sind Sie nicht berechtigt.
error-403-advice = Wenn Sie einem Link von einer anderen Website gefolgt sind, beginnen Sie auf der Startseite dieser Website.
error-404-title = Seite nicht gefunden
error-404-explanation = Unter dieser Adresse gibt es keine Seite. Möglicherweise wurde sie verschoben, oder der Link wurde bereits verwendet.
error-404-advice = Prüfen Sie die Adresse auf Tippfehler.
error-405-title = Methode nicht erlaubt
error-405-explanation = Diese Adresse unterstützt diese Anfragemethode nicht.
error-413-title = Zu groß
error-413-explanation = Die Anfrage ist größer, als dieser Server zulässt.
error-413-advice = Senden Sie weniger Daten.
error-415-title = Typ nicht unterstützt
error-415-explanation = Diese Seite akzeptiert keine Daten dieses Typs.
error-422-title = Ungültige Eingabe
error-422-explanation = Einer der gesendeten Werte ist nicht erlaubt.
error-422-advice = Gehen Sie zurück und ändern Sie ihn.
error-429-title = Zu viele Versuche
error-429-explanation = Es gab zu viele Versuche.
error-429-advice = Bitte warten Sie eine Weile und versuchen Sie es dann erneut.
error-431-title = Zu viele Cookies
error-431-explanation = Ihr Browser sendet zu viele Cookies.
error-431-advice = Löschen Sie die Cookies dieser Website und der anderen Websites derselben Domain.
error-503-title = Vorübergehend nicht verfügbar
error-503-explanation = Das war gerade nicht möglich. Es wurde nichts geändert.
error-503-advice = Bitte versuchen Sie es später noch einmal.
error-504-title = Ergebnis unbekannt
error-504-explanation = Der Server hat zu lange gebraucht. Es ist unklar, ob Ihre Anfrage ausgeführt wurde.
error-504-advice = Prüfen Sie das, bevor Sie es erneut versuchen.
error-4xx-title = Anfrage abgelehnt
error-4xx-explanation = Der Server hat diese Anfrage abgelehnt.
error-4xx-advice = Gehen Sie zurück und versuchen Sie etwas anderes.
error-5xx-title = Serverfehler
error-5xx-explanation = Ein interner Fehler ist aufgetreten. Wenn er weiter auftritt, informieren Sie die Betreiber dieser Website.
error-5xx-advice = Sie können es erneut versuchen.

error-cross-site = Diese Anfrage wurde von einer anderen Website gesendet.
error-public-url = Diese Seite wurde unter einer Adresse geöffnet, die nicht zur public_url des Servers passt. Hinweis für die Betreiber: Setzen Sie public_url auf die Adresse, die Besucher sehen.
error-no-page = Unter dieser Adresse gibt es keine Seite.
error-redirect = Die Weiterleitungsadresse ist ungültig.
error-not-done = Nicht ausgeführt: { $reason }
error-not-found = { $kind ->
    [app] App nicht gefunden.
    [connected-account] Verknüpftes Konto nicht gefunden.
    [factor] Faktor nicht gefunden.
    [invitation] Einladung nicht gefunden.
    [link] Link nicht gefunden.
    [provider] Anbieter nicht gefunden.
    [session] Sitzung nicht gefunden.
    [token] Token nicht gefunden.
    [user] Benutzer nicht gefunden.
   *[other] { $name } nicht gefunden.
}
error-outdated-form-title = Ein anderes Konto ist angemeldet
error-outdated-form-text = Sie sind jetzt als { $email } angemeldet. Die verwendete Seite wurde vorher geöffnet, deshalb wurde nichts geändert.
error-form-not-continued = Dieses Formular kann nicht fortgesetzt werden.

## Why something was not done. The JSON API and the command line show these too, in English.

refusal-fields-missing = Bitte füllen Sie alle Felder aus.
refusal-done-already = Das wurde bereits erledigt, oder Ihr Konto wurde gerade geändert. Bitte prüfen Sie das und versuchen Sie es erneut.
refusal-account-changed = Dieses Konto wurde gerade geändert. Bitte versuchen Sie es erneut.
refusal-account-cookie = Dafür wird auch das Konto-Cookie benötigt, das bei der Anmeldung gesetzt wird. Melden Sie sich erneut an, um es zu erhalten.
refusal-signup-needs-link = Um sich hier zu registrieren, fordern Sie zuerst einen Link per E-Mail an.
refusal-email-taken = Es gibt bereits ein Konto mit dieser E-Mail-Adresse.
refusal-email-unchanged = Das ist bereits Ihre E-Mail-Adresse.
refusal-email-change-needs-proof = Sie müssen zuerst einen Passkey oder eine App hinzufügen und bestätigen oder über einen per E-Mail gesendeten Link ein neues Passwort festlegen.
refusal-only-admin = Sie sind der einzige Administrator. Machen Sie zuerst jemand anderen zum Administrator.
refusal-login-unknown = Kein Konto hat diesen Benutzernamen, und eine E-Mail-Adresse muss genau ein @ enthalten.
refusal-first-name-missing = Bitte geben Sie Ihren Vornamen ein.
refusal-name-too-long = Ein Name darf höchstens { $count } Zeichen haben.
refusal-name-control = Ein Name darf keine Steuerzeichen enthalten.
refusal-username-missing = Bitte wählen Sie einen Benutzernamen.
refusal-username-characters = Ein Benutzername darf nur die Buchstaben a bis z, Ziffern, Punkte, - und _ enthalten.
refusal-username-first-sign = Ein Benutzername darf nicht mit einem Punkt oder - beginnen.
refusal-username-first-letter = Ein Benutzername muss mit einem Buchstaben beginnen.
refusal-username-signs = Punkte, - und _ dürfen nur einzeln zwischen Buchstaben oder Ziffern stehen.
refusal-username-taken = Dieser Benutzername ist vergeben oder gehörte einer anderen Person. Bitte wählen Sie einen anderen.
refusal-username-too-long = Ein Benutzername darf höchstens { $count } Zeichen haben.
refusal-attribute-fixed = Das kann nur ein Administrator ändern.
refusal-attribute-too-long = { $label } darf höchstens { $count } Zeichen haben.
refusal-attribute-number = { $label } muss eine Zahl sein, etwa 5 oder 2.5.
refusal-attribute-boolean = { $label } muss ja oder nein sein.
refusal-attribute-list = { $label } muss eine Liste sein, deren Einträge durch Kommas getrennt sind.
refusal-attribute-json = { $label } muss gültiges JSON sein.
refusal-attribute-control = { $label } darf keine Zeilenumbrüche oder Steuerzeichen enthalten.
refusal-password-too-short = Das Passwort muss mindestens { $count } Zeichen haben.
refusal-password-too-long = Das Passwort darf höchstens { $count } Byte lang sein.
refusal-password-trivial = Das Passwort darf nicht aus einem einzigen wiederholten Zeichen oder einer einfachen Folge bestehen.
refusal-password-common = Dieses Passwort ist zu verbreitet: Angreifer probieren es zuerst aus.
refusal-password-known-words = Das Passwort darf nicht aus Ihrer E-Mail-Adresse oder dem Namen dieser Website bestehen.
refusal-password-site-name = Dieses Passwort ist zu leicht zu erraten: Es besteht fast nur aus dem Namen dieser Website.
refusal-password-wrong = Das aktuelle Passwort ist falsch.
refusal-password-unchanged = Das neue Passwort muss sich vom aktuellen unterscheiden.
refusal-password-changed = Das Passwort wurde gerade geändert. Bitte versuchen Sie es erneut.
refusal-tokens-full = Ein Konto kann höchstens { $count } Tokens, Schlüssel und Gastlinks haben. Widerrufen Sie zuerst eines davon.
refusal-token-name = Vergeben Sie einen Namen, damit Sie den Eintrag später wiedererkennen.
refusal-logo = Wählen Sie eine SVG-, PNG-, WebP- oder JPEG-Datei mit höchstens { $size } KiB.
refusal-settings-too-large = Die Einstellungen wären zu groß. Sie dürfen { $settings } MiB umfassen, alle Logos zusammen { $logos } MiB.
refusal-settings-changed-again = Das lässt sich nicht rückgängig machen, weil die Einstellung { $key } erneut geändert wurde. Machen Sie zuerst die spätere Änderung rückgängig.
refusal-settings-changed-meanwhile = Die Einstellung { $key } wurde inzwischen auf { $value } geändert. Es wurde nichts gespeichert. Speichern Sie erneut, um den Wert zu ersetzen.
refusal-settings-secret-again = Für einen anderen Server wird das Secret erneut benötigt. Geben Sie auch { $key } ein.
refusal-settings-logo-unknown = { $key } verweist auf kein hochgeladenes Logo. Laden Sie stattdessen die Datei hoch.
refusal-settings-sign-in-again = Nur ein Administrator, der sich nach der Änderung angemeldet hat, kann sie bestätigen.
refusal-settings-on-trial = Eine frühere Änderung der Einstellungen wartet auf Bestätigung und ließe sich nach dieser nicht mehr rückgängig machen. Bestätigen Sie sie zuerst oder machen Sie sie rückgängig.
refusal-settings-for-operators = Die Einstellungen des Audit-Protokolls lassen sich nur per Befehl oder Konfigurationsdatei ändern.
refusal-settings-locked = Die Einstellungen sind gesperrt (settings.locked). Sie lassen sich nur per Befehl oder Konfigurationsdatei ändern.
refusal-settings-opens = Diese Änderung würde mehr Personen Zugriff geben, daher wurde nichts gespeichert.
refusal-settings-empty-file = Die Konfigurationsdatei enthält keine clusterweite Einstellung und würde daher alle entfernen.
refusal-rule-no-client = { $target } bezeichnet keine App, die OpenID Connect verwendet, daher würde eine solche Regel nichts schützen. Geben Sie für eine App hinter einem Proxy deren Host an.
refusal-check-url = Das ist weder eine URL noch der Name einer App mit URL oder Callback.
refusal-app-name-taken = Es gibt bereits eine App mit diesem Namen.
refusal-app-no-host = Zugriffsregeln gelten für den Host einer App. Geben Sie zuerst ihre Adresse ein.
refusal-app-secrets = { $count ->
    [0] Diese App hat kein Secret.
    [1] Diese App hat kein früheres Secret, das widerrufen werden könnte.
    [one] Diese App hat kein früheres Secret, das widerrufen werden könnte.
   *[other] Diese App hat bereits zwei gültige Secrets. Widerrufen Sie zuerst das frühere.
}
refusal-group-members = { $count ->
    [one] Die Gruppe hat noch ein Mitglied. Entfernen Sie es zuerst.
   *[other] Die Gruppe hat noch { $count } Mitglieder. Entfernen Sie sie zuerst.
}
refusal-group-in-rule = Die Regel für { $target } nennt diese Gruppe. Ändern Sie zuerst diese Regel.
refusal-group-last = Das ist die letzte Gruppe, die { $target } öffnen darf. Ohne sie könnte das jede freigeschaltete Person. Ändern oder entfernen Sie stattdessen die Regel.
refusal-token-scope-unknown = Mögliche Berechtigungen sind profile, sessions, admin, settings und activity.
refusal-token-scope-missing = Wählen Sie mindestens eine Berechtigung.
refusal-token-scope-role = Ein Token mit der Berechtigung { $scope } erfordert eine Rolle, die dieses Konto nicht hat.
refusal-key-target = Geben Sie die Adresse einer einzelnen App ein, etwa photos.example.com oder files.example.com/dav.
refusal-key-targets = Geben Sie höchstens { $count } Teile an, alle von derselben App.
refusal-target-character = Der Pfad enthält { $character }, was Apps unterschiedlich lesen. Benennen Sie die Seite um, oder geben Sie den übergeordneten Ordner an.
refusal-target-ending = „{ $name }“ endet mit einem Punkt oder Leerzeichen, was manche Apps ignorieren. Ändern Sie den Namen, oder geben Sie den übergeordneten Ordner an.
refusal-key-not-accepted = { $own ->
    [true] Diese App akzeptiert keine Schlüssel. Prüfen Sie die Adresse oder bitten Sie einen Administrator, Schlüssel zuzulassen.
   *[false] Keine Zugriffsregel für dieses Ziel enthält keys = true.
}
refusal-key-no-access = Dieses Konto hat keinen Zugriff auf diese Adresse.
refusal-key-needs-recent-proof = Diese Adresse verlangt von allen eine kürzlich erfolgte Anmeldung, daher lässt sie sich nicht mit Schlüsseln oder Gastlinks öffnen.
refusal-key-needs-factor = { $own ->
    [true] Diese App verlangt einen Passkey oder einen Code. Öffnen Sie sie einmal in diesem Browser und versuchen Sie es dann erneut.
   *[false] Die Zugriffsregel enthält factor = 2, aber dieses Konto hat keinen zweiten Faktor.
}
refusal-guest-link-not-accepted = { $own ->
    [true] Diese Seite akzeptiert keine Gastlinks. Prüfen Sie die Adresse oder bitten Sie einen Administrator, Gastlinks zuzulassen.
   *[false] In der Zugriffsregel für diese URL fehlt passes = true.
}
refusal-guest-link-destination = { $own ->
    [true] Gastlinks können nicht zu dieser Adresse führen. Prüfen Sie sie oder wenden Sie sich an einen Administrator.
   *[false] Browser dürfen nicht zu dieser URL geleitet werden. Sie muss https verwenden, und web.redirect_domains muss ihren Host und Port nennen.
}
refusal-guest-link-url = Geben Sie die vollständige Adresse einer Seite ein, etwa https://photos.example.com/2026.
refusal-target-query = Diese URL würde auch andere Seiten öffnen, nicht nur diese. Wenn Sie das möchten, entfernen Sie alles ab dem ? oder #.
refusal-guest-link-also = Beginnen Sie jeden Teil mit einem Schrägstrich, etwa /assets.
refusal-guest-link-methods = Geben Sie HTTP-Methoden an, etwa POST und PUT.
refusal-guest-link-lifetime = Ein Gastlink kann höchstens { $count } Tage gültig sein.
refusal-guest-link-uses = Geben Sie eine Anzahl von Nutzungen von 1 bis { $count } ein.
refusal-token-lifetime = Ein Token kann höchstens { $count } Tage oder bis zum Widerruf gültig sein.
refusal-provider-unverified = Die Antwort von { $label } konnte nicht überprüft werden. Bitte versuchen Sie es erneut.
refusal-provider-domain = Hier dürfen sich über { $label } nur Konten von { $domains } anmelden.
refusal-provider-address = { $label } bestätigt Ihre E-Mail-Adresse nicht, und hier ist die Anmeldung nur mit Adressen von { $domains } erlaubt. Bestätigen Sie sie bei { $label } oder wenden Sie sich an einen Administrator.
refusal-provider-algorithm = { $label } signiert seine Antworten auf eine Weise, die diese Website nicht prüfen kann. Bitte informieren Sie einen Administrator.
refusal-confirm-otherwise = Bestätigen Sie Ihre Identität mit Ihrem Passwort, einem Code oder einem Passkey.
refusal-provider-cancelled = Die Anmeldung mit { $label } wurde abgebrochen.
refusal-provider-failed = { $label } konnte Sie nicht anmelden. Bitte versuchen Sie es erneut.
refusal-provider-not-connected = Dieses Konto bei { $label } ist nicht mit Ihrem Konto hier verknüpft.
refusal-provider-not-asked = { $label } hat Sie nicht zur erneuten Anmeldung aufgefordert. Bitte melden Sie sich dort ab.
refusal-provider-expired = Diese Anmeldung ist abgelaufen oder wurde in einem anderen Browser oder Fenster begonnen. Bitte beginnen Sie von vorn.
refusal-provider-use-mail = Gehen Sie zurück und lassen Sie sich stattdessen eine E-Mail senden.
refusal-provider-use-command = Auf dem Server gibt `sojourn user link { $email }` einen Link zum Festlegen eines Passworts aus.
refusal-provider-ask-admin = Bitten Sie einen Administrator um einen Link zum Festlegen eines Passworts und bestätigen Sie Ihre Identität mit diesem Passwort.
refusal-provider-no-time = { $label } teilt nicht mit, wann Sie sich dort angemeldet haben, und kann daher Ihre Identität nicht bestätigen. { $help }
refusal-provider-other-user = Diese Verknüpfung wurde von einem anderen Benutzer begonnen. Bitte beginnen Sie von vorn.
refusal-provider-only-way = Dieses Konto ist Ihre einzige Anmeldemethode. Legen Sie zuerst ein Passwort fest oder fügen Sie einen Passkey hinzu.
refusal-invited-needs-link = Sie haben eine Einladung. Öffnen Sie den Link darin, um Ihr Konto zu erstellen.
refusal-invited-other-address = Das Konto { $account } bei { $label } hat nicht die eingeladene E-Mail-Adresse. Wechseln Sie dort das Konto oder wählen Sie hier ein Passwort.
refusal-provider-taken = Ein anderer Benutzer hat dieses Konto bereits verknüpft.
refusal-providers-full = Sie haben zu viele Konten verknüpft. Entfernen Sie zuerst eines.
refusal-directory-account = Dieses Konto wird im Verzeichnis Ihrer Organisation verwaltet. Passwort, Name und E-Mail-Adresse lassen sich nur dort ändern, und nur dort lässt es sich entfernen.
refusal-admins-only = Diese Seite ist nur für Administratoren.
refusal-role-lacks-permission = Ihre Rolle erlaubt das nicht. Wenden Sie sich an einen Administrator.
refusal-account-has-role = Nur Administratoren können ein Konto ändern, das eine Rolle hat.
refusal-recovery-needs-mail = Es ist kein Mailserver eingerichtet, daher kann der Link nicht per E-Mail gesendet werden. Bitten Sie einen Administrator, einen Link zu übergeben.
refusal-expiry-malformed = Geben Sie ein Datum wie 2030-01-31 ein.
refusal-expiry-past = Dieses Datum liegt in der Vergangenheit. Wählen Sie ein späteres oder deaktivieren Sie das Konto.
refusal-expiry-admin = Das Konto eines Administrators kann nicht ablaufen.
refusal-admin-exists = Es gibt bereits einen Administrator.
refusal-admin-has-factor = Dieses Konto hat einen zweiten Faktor, den diese Seite nicht abfragt. `sojourn user admin` macht es zum Administrator.
refusal-user-ambiguous = Das ist die ID eines Kontos und zugleich die Adresse eines anderen.
refusal-approve-disabled = Das Konto ist deaktiviert. Aktivieren Sie es zuerst.
refusal-decline-approved = Das Konto ist bereits freigeschaltet. Deaktivieren Sie es stattdessen.
refusal-own-account = Auf Ihr eigenes Konto können Sie das nicht anwenden. Wenden Sie sich an einen anderen Administrator.
refusal-invited-exists = es gibt bereits ein Konto mit dieser Adresse
refusal-account-disabled = dieses Konto ist deaktiviert; aktivieren Sie es zuerst
refusal-groups-full = ein Benutzer kann in höchstens { $count } Gruppen sein
refusal-group-name = ein Gruppenname hat 1 bis { $count } ASCII-Zeichen und kein Komma
refusal-group-spelling = ein Gruppenname hat nur ASCII-Zeichen; schreiben Sie für eine LDAP-Gruppe { $name }

refusal-email-too-long = Die E-Mail-Adresse ist zu lang.
refusal-email-characters = Die E-Mail-Adresse darf nur Buchstaben von a bis z, Ziffern und einfache Sonderzeichen enthalten.
refusal-email-at = Die E-Mail-Adresse muss genau ein @ enthalten.
refusal-email-local-part = Der Teil der E-Mail-Adresse vor dem @ ist ungültig.
refusal-email-domain = Der Teil der E-Mail-Adresse nach dem @ ist ungültig.
refusal-mail-off = Hier werden keine E-Mails gesendet. Bitten Sie einen Administrator um einen Link.
refusal-signup-by-invitation = Die Registrierung ist nur auf Einladung möglich.
refusal-signup-closed = Eine Registrierung ist nicht möglich.
refusal-email-verified = Ihre E-Mail-Adresse ist bereits bestätigt.
refusal-link-other-account = Dieser Link ist für ein anderes Konto. Melden Sie sich zuerst ab und dann mit dem anderen Konto an.

refusal-app-code-missing = Bitte geben Sie einen Code aus Ihrer Authenticator-App oder einen Wiederherstellungscode ein.
refusal-code-missing = Bitte geben Sie einen Code ein.
refusal-password-missing = Bitte geben Sie Ihr Passwort ein.
refusal-factor-missing = Bitte verwenden Sie Ihren Passkey, einen Code aus Ihrer Authenticator-App oder einen Wiederherstellungscode.
refusal-factors-full = Ein Konto kann höchstens { $count } Passkeys und Apps haben. Entfernen Sie zuerst einen Eintrag.
refusal-passkey-known = Dieser Passkey ist bereits registriert.
refusal-passkey-only-way = Dieser Passkey ist Ihre einzige Anmeldemethode. Fügen Sie zuerst einen anderen Passkey hinzu oder legen Sie ein Passwort fest.
refusal-factor-needed = Sie brauchen hier eine zweite Methode zur Bestätigung Ihrer Identität. Fügen Sie zuerst eine andere hinzu und entfernen Sie dann diese.
refusal-app-code-wrong = Dieser Code stimmt nicht. Geben Sie den Code ein, den die App gerade anzeigt.
refusal-recovery-codes-alone = Wiederherstellungscodes ersetzen ein verlorenes Smartphone. Sie müssen zuerst eine Authenticator-App oder einen Passkey hinzufügen und bestätigen.
refusal-factor-added-already = Das wurde bereits hinzugefügt. Wiederherstellungscodes werden nur einmal angezeigt: Erstellen Sie neue, wenn Sie sie nicht gespeichert haben.
refusal-passkey-unusable = Dieser Passkey kann nicht verwendet werden: { $reason }.
refusal-passkey-unconfirmed = Dieser Passkey ist nicht bestätigt.
refusal-code-not-pending = Dieser Code passt nicht zu dem, was zuletzt hinzugefügt wurde. Wenn Sie es nicht selbst hinzugefügt haben, kennt jemand anderes Ihr Passwort: Ändern Sie das Passwort.
refusal-passkey-not-pending = Dieser Passkey wartet nicht auf eine Bestätigung. Wenn Sie keinen weiteren hinzugefügt haben, kennt jemand anderes Ihr Passwort: Ändern Sie es.
refusal-second-step-impossible = Sie müssen zuerst einen Passkey oder eine Authenticator-App hinzufügen und bestätigen.
refusal-second-step-by-app = Entfernen Sie zuerst Ihre Authenticator-App.
refusal-second-step-by-policy = Sie brauchen hier eine zweite Methode zur Bestätigung Ihrer Identität.

## The demo pages.

demo-title = Craft Beer
demo-first-admin = Dieser Server hat noch keinen Administrator. Um Administrator zu werden, öffnen Sie den Link, den er beim Start ausgegeben hat. Einen neuen Link erhalten Sie mit { $command }
demo-first-admin-command = sojourn user link you@example.com
demo-mat-title = { $count ->
    [one] { $count } Bier auf dem Deckel
   *[other] { $count } Biere auf dem Deckel
}
demo-mat-ring = CRAFT BEER · SITZUNG FÜR SITZUNG · CRAFT BEER · SITZUNG FÜR SITZUNG ·
demo-in-glass = In Ihrem Glas: { $beer }
demo-no-beer = Noch kein Bier in dieser Sitzung.
demo-pour = Noch eins zapfen
demo-counts = Ihre Sitzung zählt jedes Bier, egal welcher Knoten antwortet.
demo-your-session = Ihre Sitzung
demo-signed-in = Angemeldet
demo-nobody = Niemand
demo-beers = Angesehene Biere
demo-beers-unit = in dieser Sitzung
demo-session = Sitzung
demo-node = Antwortender Knoten
demo-no-session = Noch keine
demo-no-session-hint = Beim Ansehen von Seiten entsteht keine Sitzung. Sie beginnt mit Ihrem ersten Bier oder wenn Sie sich anmelden.
demo-sign-in = Anmelden
demo-sign-up = Registrieren
demo-to-home = Zu Ihrer Startseite

## Dates and durations. Times are in UTC; a script shows them in the reader's zone.

time-date = { $day }. { time-month } { $year }
time-date-and-time = { $day }. { time-month-short } { $year }, { $hour }:{ $minute } UTC
time-month = { $month ->
    [1] Januar
    [2] Februar
    [3] März
    [4] April
    [5] Mai
    [6] Juni
    [7] Juli
    [8] August
    [9] September
    [10] Oktober
    [11] November
   *[12] Dezember
}
time-month-short = { $month ->
    [1] Jan.
    [2] Feb.
    [3] März
    [4] Apr.
    [5] Mai
    [6] Juni
    [7] Juli
    [8] Aug.
    [9] Sept.
    [10] Okt.
    [11] Nov.
   *[12] Dez.
}
time-now = jetzt
time-never = nie
time-in = in { $duration }
time-two-units = { $larger } und { $smaller }
time-days = { $count ->
    [one] { $count } Tag
   *[other] { $count } Tagen
}
time-hours = { $count ->
    [one] { $count } Stunde
   *[other] { $count } Stunden
}
time-minutes = { $count ->
    [one] { $count } Minute
   *[other] { $count } Minuten
}
time-seconds = { $count ->
    [one] { $count } Sekunde
   *[other] { $count } Sekunden
}

## Mails. Their texts contain no tags.

mail-link-lifetime = Der Link funktioniert nur einmal und läuft nach { $lifetime } ab.
mail-link-address = Wenn die Schaltfläche nicht funktioniert, kopieren Sie diese Adresse in Ihren Browser:
mail-code-lead = { $for_factor ->
    [true] Oder geben Sie diesen Code auf der Seite „Sicherheit“ Ihres Kontos ein, in dem Browser, in dem Sie die Anmeldemethode hinzugefügt haben:
   *[false] Oder geben Sie diesen Code auf der Seite ein, die danach fragt:
}
mail-code-line = Code: { $code }
mail-code-note = Der Code gilt zehn Minuten lang und nur auf der genannten Seite. Geben Sie ihn an niemanden weiter.
mail-help = Hilfe: { $contact }

mail-test-subject = Test-E-Mail von { $name }
mail-test-lead = Sie haben diesen Test angefordert. Er ist angekommen, also kann { $name } mit den eingegebenen Einstellungen E-Mails senden.
mail-test-button = { $name } öffnen

mail-sign-up-subject = Erstellen Sie Ihr Konto bei { $name }
mail-sign-up-lead = Öffnen Sie diesen Link, um Ihr Konto bei { $name } zu erstellen:
mail-sign-up-button = Konto erstellen
mail-sign-up-note = Wenn Sie kein Konto angefordert haben, ignorieren Sie diese Nachricht. Es wird dann keines erstellt.

mail-address-taken-subject = Sie haben bereits ein Konto bei { $name }
mail-address-taken-event = Jemand wollte diese E-Mail-Adresse für ein Konto bei { $name } verwenden. Zu ihr gibt es bereits ein Konto, und es wurde nichts geändert.
mail-address-taken-lead = Wenn Sie das waren, melden Sie sich hier an:
mail-address-taken-button = Anmelden
mail-address-taken-note = Wenn Sie das Passwort vergessen haben, können Sie dort ein neues wählen. Wenn Sie das nicht waren, ignorieren Sie diese Nachricht.

mail-verify-email-subject = Bestätigen Sie Ihre E-Mail-Adresse für { $name }
mail-verify-email-lead = Um zu bestätigen, dass dies Ihre E-Mail-Adresse ist, öffnen Sie diesen Link in dem Browser, in dem Sie bei { $name } angemeldet sind:
mail-verify-email-button = Adresse bestätigen
mail-verify-email-effect = Wenn Sie gerade etwas an Ihrem Konto ändern, bestätigen Sie damit auch Ihre Identität.
mail-verify-email-note = Wenn Sie das nicht angefordert haben, öffnen Sie den Link nicht. Falls Sie ein Konto bei { $name } haben, benutzt möglicherweise jemand einen Browser, in dem Sie angemeldet sind: Melden Sie sich dort ab.

mail-recover-subject = Wählen Sie ein neues Passwort für { $name }
mail-recover-lead = Öffnen Sie diesen Link, um ein neues Passwort für Ihr Konto bei { $name } zu wählen:
mail-recover-button = Neues Passwort wählen
mail-recover-effect = Mit einem neuen Passwort werden Sie überall abgemeldet. Außerdem werden Ihre Passkeys und Ihre Authenticator-App entfernt – außer dem Passkey oder der App, mit der Sie die Änderung bestätigen. In manchen Apps bleiben Sie jedoch möglicherweise angemeldet.
mail-recover-note = Wenn Sie das nicht angefordert haben, ignorieren Sie diese Nachricht. Ihr Passwort bleibt unverändert.
mail-recover-at-provider = Ihr Konto hat kein Passwort, da Sie sich mit einem Konto bei einem anderen Dienst anmelden. Wenn Sie dieses nicht mehr nutzen können, wenden Sie sich an Ihren Helpdesk. Melden Sie sich hier an:
mail-recover-in-directory = Ihr Passwort lässt sich nur im Verzeichnis Ihrer Organisation ändern. Ändern Sie es dort oder wenden Sie sich an Ihren Helpdesk. Melden Sie sich dann hier an:

mail-no-account-subject = Kein Konto bei { $name }
mail-no-account-event = Jemand hat bei { $name } ein neues Passwort angefordert, aber es gibt kein aktives Konto mit dieser E-Mail-Adresse.
mail-no-account-lead = Wenn Sie das waren, haben Sie sich vielleicht mit einer anderen Adresse registriert. Versuchen Sie es damit erneut:
mail-no-account-button = Andere Adresse versuchen
mail-no-account-note = Wenn Sie das nicht waren, ignorieren Sie diese Nachricht.

mail-invite-subject = Ihre Einladung zu { $name }
mail-invite-lead = Ein Administrator von { $name } hat Sie eingeladen, dort ein Konto zu erstellen. Öffnen Sie diesen Link:
mail-invited-lead = Sie sind zu { $name } eingeladen, haben aber noch kein Konto. Um es zu erstellen, öffnen Sie den Link in Ihrer Einladung. Wenn Sie sie nicht finden, bitten Sie einen Administrator um eine neue. Melden Sie sich danach hier an:
mail-invite-button = Einladung annehmen
mail-invite-note = Wenn Sie { $name } nicht kennen, ignorieren Sie diese Nachricht.

mail-allow-email-subject = Neue E-Mail-Adresse bei { $name } erlauben
mail-allow-email-event = Jemand, der in Ihrem Konto bei { $name } angemeldet ist, möchte dessen E-Mail-Adresse ändern.
mail-allow-email-lead = Wenn Sie das sind, öffnen Sie diesen Link in demselben Browser:
mail-allow-email-note = Wenn Sie das nicht sind, kennt jemand anderes Ihr Passwort: Ändern Sie es sofort und geben Sie diesen Link an niemanden weiter.

mail-change-email-subject = Bestätigen Sie Ihre neue E-Mail-Adresse für { $name }
mail-change-email-lead = Um diese E-Mail-Adresse für Ihr Konto bei { $name } zu verwenden, öffnen Sie diesen Link in dem Browser, in dem Sie angemeldet sind:
mail-change-email-button = Neue Adresse bestätigen
mail-change-email-effect = Bis Sie sie bestätigen, gilt weiterhin Ihre alte Adresse.
mail-change-email-note = Wenn Sie kein Konto bei { $name } haben, ignorieren Sie diese Nachricht.

mail-email-changed-subject = Ihre E-Mail-Adresse bei { $name } wurde geändert
mail-email-changed-event = Die E-Mail-Adresse Ihres Kontos bei { $name } wurde geändert. Diese Nachricht geht an die alte und die neue Adresse.
mail-email-changed-lead = Wenn Sie das waren, müssen Sie nichts tun. Hier finden Sie Ihr Konto:
mail-email-changed-button = Konto öffnen
mail-email-changed-note = Wenn Sie das nicht waren, hat jemand anderes Zugriff auf Ihr Konto. Wenden Sie sich sofort an die Administratoren von { $name }.

mail-new-device-subject = Neue Anmeldung in Ihrem Konto bei { $name }
mail-new-device-event = Jemand hat sich mit einem neuen Browser oder Gerät in Ihrem Konto bei { $name } angemeldet.
mail-new-device-lead = Wenn Sie das waren, müssen Sie nichts tun. Andernfalls beenden Sie hier diese Sitzung und ändern Sie Ihr Passwort:
mail-new-device-button = Sitzungen prüfen

mail-new-factor = { $is_passkey ->
    [true] Ihrem Konto bei { $name } wurde ein Passkey hinzugefügt.
   *[false] Ihrem Konto bei { $name } wurde eine Authenticator-App hinzugefügt.
}
mail-new-factor-on-device = { $is_passkey ->
    [true] Ihrem Konto bei { $name } wurde ein Passkey hinzugefügt, mit { $browser } unter { $system }.
   *[false] Ihrem Konto bei { $name } wurde eine Authenticator-App hinzugefügt, mit { $browser } unter { $system }.
}

mail-factor-added-subject = Neue Anmeldemethode für { $name }
mail-factor-added-event = Ihrem Konto bei { $name } wurde eine Authenticator-App, ein Passkey oder ein Konto bei einem anderen Anbieter hinzugefügt.
mail-provider-connected = Ein externes Konto wurde mit Ihrem Konto bei { $name } verbunden. Damit ist ab jetzt eine Anmeldung möglich.
mail-factor-added-lead = Wenn Sie das nicht waren, entfernen Sie hier diese Anmeldemethode und ändern Sie Ihr Passwort:
mail-factor-added-button = Konto prüfen

mail-new-codes-subject = Neue Wiederherstellungscodes für { $name }
mail-new-codes-event = Für Ihr Konto bei { $name } wurden neue Wiederherstellungscodes erstellt. Frühere Codes funktionieren nicht mehr.

mail-factor-removed-subject = Eine Anmeldemethode für { $name } wurde entfernt
mail-factor-removed-event = Aus Ihrem Konto bei { $name } wurde eine Authenticator-App, ein Passkey oder ein Konto bei einem anderen Anbieter entfernt, oder die zweistufige Überprüfung wurde deaktiviert.
mail-factor-removed-lead = Wenn Sie das nicht waren und auch keinen Administrator darum gebeten haben, ändern Sie hier Ihr Passwort:
mail-factor-removed-button = Konto prüfen

mail-removed-passkeys = Aus Ihrem Konto entfernte Passkeys: { $count }
mail-removed-app = Eine Authenticator-App wurde aus Ihrem Konto entfernt.
mail-removed-codes = Ihre Wiederherstellungscodes wurden entfernt und funktionieren nicht mehr.
mail-removed-providers = Von Ihrem Konto getrennte externe Konten: { $count }
mail-removed-tokens = Ihre Tokens, Schlüssel und Gastlinks wurden widerrufen.
mail-second-step-off = Die zweistufige Überprüfung wurde ausgeschaltet.
mail-second-step-off-subject = Die zweistufige Überprüfung bei { $name } wurde ausgeschaltet

mail-confirm-factor-subject = Bestätigen Sie Ihren neuen Passkey oder Ihre neue App bei { $name }
mail-confirm-known-factor-subject = { $is_passkey ->
    [true] Bestätigen Sie Ihren neuen Passkey bei { $name }
   *[false] Bestätigen Sie Ihre neue Authenticator-App bei { $name }
}
mail-confirm-factor-event = Ihrem Konto bei { $name } wurde eine Authenticator-App oder ein Passkey hinzugefügt.
mail-confirm-factor-lead = Erst nach Ihrer Bestätigung zählt diese Anmeldemethode als zweiter Faktor und bleibt bei einer Passwortänderung erhalten:
mail-confirm-factor-button = Bestätigen
mail-confirm-factor-note = Wenn Sie nichts hinzugefügt haben, öffnen Sie den Link nicht. Jemand anderes kennt Ihr Passwort: Ändern Sie es sofort.

mail-password-changed-subject = Ihr Passwort bei { $name } wurde geändert
mail-password-changed-event = Das Passwort Ihres Kontos bei { $name } wurde geändert.
mail-password-changed-lead = Wenn Sie das nicht waren, wählen Sie hier sofort ein neues:
mail-password-changed-button = Neues Passwort wählen

mail-recovery-code-used-subject = Bei { $name } wurde ein Wiederherstellungscode verwendet
mail-recovery-code-used-event = Jemand hat sich mit einem Ihrer Wiederherstellungscodes in Ihrem Konto bei { $name } angemeldet. Jeder Code funktioniert nur einmal.
mail-recovery-code-used-lead = Wenn Sie das nicht waren, ändern Sie hier Ihr Passwort und erstellen Sie neue Codes:
mail-recovery-code-used-button = Konto prüfen

mail-approved-subject = Ihr Konto bei { $name } wurde freigeschaltet
mail-approved-lead = Ein Administrator hat Ihr Konto bei { $name } freigeschaltet. Sie können es jetzt nutzen:
mail-approved-button = Weiter

mail-token-added-subject = Neues Token für Ihr Konto bei { $name }
mail-token-added-event = Für Ihr Konto bei { $name } wurde ein Token, ein Schlüssel oder ein Gastlink erstellt. Damit erhält ein Programm oder ein Gast Zugriff ohne Ihr Passwort.
mail-token-added-lead = Wenn Sie das nicht waren, beenden Sie hier diesen Zugriff und ändern Sie Ihr Passwort:
mail-token-added-button = Tokens prüfen

mail-welcome-subject = Ihre Einladung zu { $name }
mail-welcome-lead = Ein Administrator von { $name } hat ein Konto für Sie erstellt. Öffnen Sie diesen Link, um Ihr Passwort zu wählen:
mail-welcome-button = Passwort wählen
mail-welcome-note = Wenn Sie { $name } nicht kennen, ignorieren Sie diese Nachricht.

mail-people-wait-subject = Bei { $name } warten Personen auf Freischaltung
mail-people-wait-lead = Bei { $name } haben sich Personen registriert, die bis zu ihrer Freischaltung keine App öffnen können. Hier können Sie sie freischalten oder ablehnen:
mail-people-wait-button = Ansehen, wer wartet
mail-people-wait-note = Sie erhalten diese Nachricht, weil Sie Administrator sind, und höchstens einmal am Tag.

mail-moved-subject = Ihr Konto bei { $name } ist bereit
mail-moved-lead = Ein Administrator hat Ihr Konto zu { $name } übertragen. Melden Sie sich mit dieser E-Mail-Adresse und Ihrem bisherigen Passwort an:
mail-moved-button = Anmelden
mail-moved-note = Wenn Sie das Passwort vergessen haben, können Sie dort ein neues wählen.

## The device flow: people sign in to a command line or a television by typing its code here.

device-flow-title = Auf einem anderen Gerät anmelden
device-flow-lead = Geben Sie den Code ein, den das Programm oder das Gerät anzeigt.
device-flow-wrong-code = Dieser Code ist falsch, abgelaufen oder wurde bereits verwendet. Prüfen Sie ihn oder beginnen Sie auf dem Gerät von vorn.
device-flow-heading = Auf einem anderen Gerät bei { $app } anmelden?
device-flow-host = { $app } kann dann <strong>{ $host }</strong> in Ihrem Namen nutzen.
device-flow-address = Die Anfrage kommt von der IP-Adresse <strong>{ $address }</strong>.
device-flow-other-address = Ihr Browser hat eine andere IP-Adresse: { $address }. Das Gerät befindet sich möglicherweise an einem anderen Ort.
device-flow-warning = <strong>Lassen Sie das nur zu, wenn Sie diese Anmeldung gerade selbst gestartet haben.</strong> Wenn Ihnen jemand den Code geschickt hat, erhält diese Person Zugriff in Ihrem Namen.
device-flow-outside-network = { $app } kann aus dem Netzwerk dieses Geräts nicht verwendet werden.
device-flow-cancel = Diese Anmeldung abbrechen
device-flow-allowed-title = Sie haben die Anmeldung zugelassen
device-flow-allowed-text = Sie können diese Seite schließen und zu { $app } zurückkehren.
device-flow-denied-title = Sie haben die Anmeldung abgelehnt
device-flow-denied-text = { $app } erhält durch diese Anfrage keinen Zugriff. Sie können diese Seite schließen.

## AI agents: programs such as Claude or Cursor that use a service in a person's name.

agent-consent-title = Einen KI-Agenten zulassen
agent-consent-heading = Darf ein KI-Agent { $service } nutzen?
agent-consent-lead = Der Agent wird dort in Ihrem Namen handeln. Sie sind als <strong>{ $email }</strong> angemeldet.
agent-consent-service = Dienst
agent-consent-service-hint = Dazu gehören auch die Adressen darunter.
agent-consent-destination = Zugriff erhält
agent-on-device = Ein Programm auf diesem Gerät
agent-consent-name = Der Agent nennt sich
agent-consent-name-hint = Niemand hat diesen Namen überprüft.
agent-unnamed = Agent ohne Namen
agent-consent-device-warning = Jedes Programm auf diesem Gerät kann diesen Namen verwenden. Lassen Sie den Zugriff nur zu, wenn Sie gerade selbst einen Agenten aufgefordert haben, sich zu verbinden.
agent-consent-host-warning = Lassen Sie den Zugriff nur zu, wenn Sie gerade selbst einen Agenten bei { $host } aufgefordert haben, sich zu verbinden.
agent-consent-duration = Der Agent behält seinen Zugriff auch nach Ihrer Abmeldung. Sie können den Zugriff jederzeit unter <apps>Verknüpfte Apps</apps> widerrufen.

agent-refused-title = Dieser Agent kann sich nicht verbinden
agent-refused-request = Der Agent, der Sie hierher geleitet hat, hat eine Anfrage gestellt, die nicht akzeptiert werden kann. Versuchen Sie erneut, ihn zu verbinden, oder informieren Sie einen Administrator.
agent-refused-callback = Der Agent möchte, dass seine Zugriffsberechtigung an { $callback } gesendet wird. Das ist hier nicht erlaubt. Wenn Sie diesem Agenten vertrauen, bitten Sie einen Administrator, es zuzulassen.
agent-refused-max-age = { $service } verlangt regelmäßig eine Bestätigung der Identität. Ein Agent kann das nicht leisten und diesen Dienst daher nicht nutzen.

agent-list-title = KI-Agenten
agent-list-hint = Jeder dieser Agenten kann einen Dienst in Ihrem Namen nutzen, auch wenn Sie abgemeldet sind. Die Agenten haben ihre Namen selbst gewählt.
agent-list-service = Darf { $service } nutzen
agent-list-allowed-host = Zugelassen am { $date } für { $host }
agent-list-allowed-device = Zugelassen am { $date } für ein Programm auf Ihrem Gerät
agent-revoke = Widerrufen
agent-revoke-label = Zugriff von { $name } auf { $service } widerrufen
agent-revoked = Der Agent hat keinen Zugriff mehr.

## Choosing a language.

language-label = Sprache
language-switch = Sprache ändern: { $language }
language-hint = Diese Sprache gilt für Seiten und E-Mails. Auch Apps, bei denen Sie sich anmelden, können sie verwenden.
language-automatic = Wie im Browser
language-save = Sprache speichern
language-saved = Ihre Sprache wurde gespeichert.
language-unknown = Diese Sprache ist hier nicht verfügbar.
language-scope = Ihre Sprache
passkey-unnamed = Passkey
