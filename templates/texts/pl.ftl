### Polish. Machine-translated from en.ftl; no native speaker has reviewed it.
### To correct a text, edit it here and open a pull request, or replace it in your own cluster: docs/users/branding.md#replace-a-text.
### Address: informal “Ty”, gender-neutral forms. Terms: zaloguj się, konto, klucz dostępu (passkey), weryfikacja dwuetapowa, aplikacja uwierzytelniająca, kod odzyskiwania, sesja, token, klucz aplikacji (key), link dla gości. Durations are in the accusative (“za 1 minutę”).

## What several pages share: the frame, fields and buttons.

common-password-hint = Minimalna liczba znaków: { $count }. Najważniejsza jest długość: użyj kilku słów, których nikt poza Tobą by nie połączył.
common-or = { $first } lub { $second }

common-skip = Przejdź do treści
common-menu-of = Menu: { $name }
common-menu-main = Menu główne
common-menu-home = Strona główna
common-menu-apps = Aplikacje
common-menu-account = Konto
common-menu-admin = Administracja
common-menu-sign-out = Wyloguj się
common-privacy = Prywatność
common-terms = Regulamin
common-maker = Sojourn
common-get-help = Pomoc
common-optional = opcjonalnie
common-show-password = Pokaż hasło
common-first-name = Imię
common-last-name = Nazwisko
common-username = Nazwa użytkownika
common-username-hint = Jest widoczna w usługach i możesz się nią logować. Do 20 znaków: litery, cyfry, kropki, - i _.
common-code = Kod
common-continue-with = Kontynuuj przez { $provider }
common-copied = Skopiowano
common-copy = Kopiuj
common-copy-all = Kopiuj wszystkie
common-no-passkey = { $create ->
    [true] Nie dodano klucza dostępu. Spróbuj ponownie lub wybierz inny sposób.
   *[false] Nie użyto klucza dostępu. Spróbuj ponownie lub wybierz inny sposób.
}
common-action = Działanie
common-session = Sesja
common-session-expires = Wygasa za
common-session-seconds = { $count ->
    [one] sekundę
    [few] sekundy
    [many] sekund
   *[other] sekundy
}
common-session-time-left = Pozostały czas
common-session-ends = { $fixed ->
    [true] Sesja zakończy się za { $duration }, nawet jeśli z niej korzystasz.
   *[false] Sesja zakończy się za { $duration }, jeśli z niej nie skorzystasz.
}
common-device = { $browser } w systemie { $system }
common-device-unknown = Nieznana przeglądarka
common-session-times = Zalogowano { $begun }. Sesja wygaśnie { $ends }.
common-session-end = Zakończ sesję: { $device }, adres { $address }
common-end = Zakończ

## Signing in and out.

signin-title = Zaloguj się
signin-to-service = aby przejść do <strong>{ $service }</strong>
signin-email = Adres e-mail
signin-email-or-username = Adres e-mail lub nazwa użytkownika
signin-password = Hasło
signin-remember = Nie wylogowuj mnie na tym urządzeniu
signin-with-passkey = Zaloguj się kluczem dostępu
signin-forgot = Nie możesz się zalogować?
signin-ask-admin = Nie możesz się zalogować? Administrator może dać Ci link do ustawienia nowego hasła.
signin-new-here = Nie masz konta? <signup>Zarejestruj się</signup>
signin-back = Wróć do logowania
signin-no-match = { $has_usernames ->
    [true] Nazwa użytkownika i hasło nie pasują do siebie. Sprawdź je lub ustaw nowe hasło.
   *[false] Adres e-mail i hasło nie pasują do siebie. Sprawdź je lub ustaw nowe hasło.
}
signin-passkey-refused = Ten klucz dostępu nie został przyjęty. Być może usunięto go z Twojego konta. Spróbuj ponownie lub zaloguj się hasłem.
signin-directory-down = Katalog Twojej organizacji jest teraz niedostępny. Jeśli Twoje konto pochodzi z niego, spróbuj ponownie później.
signin-directory-password-expired = To hasło wygasło lub jest tymczasowe. Zmień je w katalogu swojej organizacji lub skontaktuj się z pomocą techniczną. Następnie zaloguj się nowym hasłem.
signin-directory-restricted = Twoja organizacja zezwala na logowanie na to konto tylko w określonych godzinach lub na określonych komputerach. Skontaktuj się z pomocą techniczną.
signin-passkey-unconfirmed = Ten klucz dostępu nie jest jeszcze potwierdzony. Zaloguj się w inny sposób, a potem otwórz link z e-maila o tym kluczu.
signin-provider-unproved = { $provider } nie potwierdza Twojego adresu e-mail.
signin-connect-provider = { $can_sign_up ->
    [true] Zaloguj się tu raz lub zarejestruj, aby połączyć swoje konto { $provider } ({ $account }).
   *[false] Zaloguj się tu raz, aby połączyć swoje konto { $provider } ({ $account }).
}
signin-notice-password-set = Hasło zostało ustawione. Zaloguj się nim.
signin-notice-second-step = Hasło zostało ustawione. Zaloguj się nim, a potem użyj klucza dostępu, aplikacji lub kodu odzyskiwania.
signin-notice-account-created = Konto zostało utworzone. Możesz się już zalogować.
signin-notice-expired = Logowanie trwało zbyt długo. Zacznij od nowa.
signin-notice-link-shortened = Twój link jest za długi, aby go zapamiętać. Otwórz go ponownie po zalogowaniu.
signin-for-link = Zaloguj się, aby kontynuować z linkiem z e-maila.
signin-for-new-email = Aby potwierdzić nowy adres e-mail, zaloguj się dotychczasowym. Nowy zacznie działać dopiero potem.
signin-cookies-blocked = Nie udało się zalogować, bo przeglądarka nie zapisała pliku cookie. Zezwól na pliki cookie w tej witrynie, otwórz ją pod adresem { $url } i zaloguj się ponownie.
signin-cookie-domain-refused = Nie udało się zalogować, bo przeglądarka odrzuciła plik cookie dla { $domain }. Zaloguj się pod adresem { $url }. Jeśli już tam jesteś, powiadom osoby prowadzące tę witrynę: przeglądarki nie akceptują ich ustawienia sessions.domain.

signout-title = Wyloguj się
signout-question = Wylogować się?
signout-asked-by = Aplikacja { $app } prosi o wylogowanie Cię.
signout-as = Zalogowano jako { $email }. Wylogowanie zakończy Twoją sesję także w usługach, które z niej korzystają.
signout-guest = To zakończy sesję w tej przeglądarce.
signout-stay = Nie wylogowuj mnie
signout-cancel = Anuluj

## Signing up, forgotten passwords, and the pages that links in mails open.

signup-title = Zarejestruj się
signup-have-account = Masz już konto? <signin>Zaloguj się</signin>
signup-needs-approval = Zanim zaczniesz korzystać z nowego konta, musi je zatwierdzić administrator.
signup-enter-address = Wpisz swój adres e-mail. Wyślemy Ci wiadomość, dzięki której utworzysz konto.
signup-closed-title = Rejestracja jest zamknięta
signup-closed-why = Konta może tu tworzyć tylko administrator. Jeśli potrzebujesz konta, poproś go o nie.
signup-closed-home = Przejdź do strony głównej
signup-create-title = Utwórz konto
signup-invited-title = Masz zaproszenie do { $name }
signup-link-sent = Aby kontynuować, otwórz link, który wysłaliśmy na ten adres.
signup-for = dla <strong>{ $email }</strong>
signup-create = Utwórz konto
signup-with-passkey = Użyj klucza dostępu zamiast hasła
signup-first-name-missing = Wypełnij wszystkie pola.

waiting-title = Oczekiwanie na zatwierdzenie
waiting-for-service = Twoje konto { $email } jest gotowe. Zanim otworzysz { $service }, musi je zatwierdzić administrator witryny { $name }.
waiting-for-apps = Twoje konto { $email } jest gotowe. Zanim otworzysz aplikacje, musi je zatwierdzić administrator witryny { $name }.
waiting-mail = Gdy to nastąpi, dostaniesz e-mail.
waiting-support = W razie pytań: <support>{ $label }</support>
waiting-check = Sprawdź ponownie
waiting-account = Twoje konto

enter-title = Jeszcze jeden krok
enter-needs-factor = Ta strona wymaga klucza dostępu lub kodu z aplikacji uwierzytelniającej.
enter-needs-factor-for = Ta strona usługi { $service } wymaga klucza dostępu lub kodu z aplikacji uwierzytelniającej.
enter-add-factor = Twoje konto { $email } nie ma jeszcze żadnej z tych metod. Dodaj jedną z nich, a potem przejdź dalej.
enter-unconfirmed = Metoda została dodana, ale nie jest jeszcze potwierdzona. Otwórz link z e-maila, który wysłaliśmy na adres { $email }.
enter-bad-link = Ten link ma nieprawidłową wartość parametru { $name }. Otwórz ponownie stronę, na którą chcesz przejść.
enter-to-security = Przejdź do metod logowania

ask-verify-title = Potwierdź swój adres
ask-verify-why = Wyślemy Ci e-mail, który pozwoli potwierdzić, że ten adres należy do Ciebie.
ask-recover-why = Nie pamiętasz hasła? Wyślemy Ci e-mail, dzięki któremu ustawisz nowe.
ask-recover-no-mail = Administrator może dać Ci link do ustawienia nowego hasła, także w razie utraty klucza dostępu lub telefonu.
ask-no-mail = Może to dla Ciebie zrobić administrator.
ask-send = Wyślij e-mail

code-title = Sprawdź pocztę
code-sent = { $purpose ->
    [sign_up] Wysłaliśmy na adres <strong>{ $email }</strong> e-mail, dzięki któremu utworzysz konto.
    [recover] Wysłaliśmy na adres <strong>{ $email }</strong> e-mail, dzięki któremu ustawisz nowe hasło.
    [change_email] Wysłaliśmy na adres <strong>{ $email }</strong> e-mail, dzięki któremu ustawisz ten adres jako swój.
    [confirm_factor] Wysłaliśmy na adres <strong>{ $email }</strong> e-mail, dzięki któremu potwierdzisz nowy klucz dostępu lub nową aplikację.
   *[verify_email] Wysłaliśmy na adres <strong>{ $email }</strong> e-mail, dzięki któremu potwierdzisz, że to Ty.
}
code-sent-by-username = Jeśli istnieje konto o nazwie użytkownika <strong>{ $name }</strong>, wysłaliśmy na jego adres wiadomość, dzięki której ustawisz nowe hasło.
code-label = Kod z e-maila
code-instead-of-link = Lub wpisz kod z e-maila
code-hint = Kod { $digits }-cyfrowy. Jeśli w e-mailu nie ma kodu, otwórz podany w nim link.
code-continue = Dalej
code-open-link = Otwórz podany w nim link, aby przejść dalej.
code-delay = Może to potrwać kilka minut. Zajrzyj też do folderu ze spamem.
code-send-again = Wyślij ponownie
code-wrong-address = Błędny adres? <again>Wpisz go ponownie</again>
code-wrong-username = Błędna nazwa użytkownika? <again>Wpisz ją ponownie</again>
code-not-now = Nie teraz
code-malformed = Wpisz { $digits }-cyfrowy kod z e-maila.
code-wrong = Ten kod jest nieprawidłowy. Użyj kodu z najnowszego e-maila lub otwórz podany w nim link.
code-expired = Ten kod już nie działa: jest ważny przez dziesięć minut i tylko w przeglądarce, w której o niego poproszono. Otwórz link z e-maila lub poproś o nowy.
code-used-up = Ten kod próbowano wpisać zbyt wiele razy. Otwórz link z e-maila lub poproś o nowy.
code-links-only = Wpisano zbyt wiele nieprawidłowych kodów. Zamiast tego otwórz link z e-maila.
code-unknown = Ta przeglądarka nie czeka na kod. Jeśli na Twoją prośbę wysłaliśmy e-mail, otwórz podany w nim link.
code-done-title = Ten krok jest już wykonany
code-done = Link lub kod z e-maila wysłanego na adres <strong>{ $email }</strong> został użyty.
code-done-sign-in = Aby kontynuować w tej przeglądarce, zaloguj się.

link-confirm-title = { $purpose ->
    [change_email] Zmień swój adres
   *[verify_email] Potwierdź swój adres
}
link-confirm-why = { $purpose ->
    [change_email] Od teraz logujesz się tym adresem.
   *[verify_email] Ten adres należy do Ciebie. Jeśli właśnie zmieniasz coś na koncie, potwierdzasz w ten sposób także, że to Ty. Jeśli prośba o e-mail nie pochodzi od Ciebie, opuść tę stronę: z tej przeglądarki mógł korzystać ktoś inny.
}
link-confirm-button = { $purpose ->
    [change_email] Zmień adres
   *[verify_email] Potwierdź adres
}
link-invalid-title = Ten link nie działa
link-invalid-factor = Został już użyty albo klucz dostępu lub aplikację, które potwierdza, usunięto lub zastąpiono.
link-invalid-factor-next = Swoje metody logowania zobaczysz na stronie „Bezpieczeństwo”.
link-invalid-security = Otwórz stronę „Bezpieczeństwo”
link-invalid-why = Został już użyty lub wygasł. Być może zastąpił go nowszy link.
link-invalid-ask-again = Poproś o nowy. Jeśli ten link był już przez Ciebie użyty, po prostu się zaloguj.
link-invalid-next = Jeśli masz konto, zaloguj się: być może wszystko jest już gotowe. Aby dostać nowy link, powtórz krok, po którym przyszedł ten, lub poproś osobę, która Cię zaprosiła.
link-invalid-new = Poproś o nowy link
link-other-title = Ten link dotyczy innego konta
link-other-as = Zalogowano jako <strong>{ $email }</strong>.
link-other-next = Wyloguj się, a potem zaloguj na konto, którego dotyczy ten link. Link pozostanie ważny.

link-password-title = Ustaw hasło
link-password-effect = { $has_second_factor ->
    [true] Ten link działa tylko raz. Kończy wszystkie pozostałe sesje i unieważnia wszystkie tokeny tego konta. Potem zaloguj się nowym hasłem i użyj klucza dostępu, aplikacji lub kodu odzyskiwania.
   *[false] Ten link działa tylko raz. Kończy wszystkie pozostałe sesje i unieważnia wszystkie tokeny tego konta. Potem zalogujemy Cię tutaj.
}
link-password-button = Ustaw hasło
link-admin-title = Utwórz pierwszego administratora
link-admin-why = Nie ma jeszcze administratora. To konto będzie pierwszym kontem administratora.
link-admin-has-account = Jeśli masz już konto, wpisz jego adres i hasło.
link-admin-once = Ten link działa tylko raz i tylko dopóki nie ma administratora.
link-admin-own-password = Hasło do Twojego konta
link-admin-become = Zostań administratorem
link-admin-create = Utwórz konto administratora
link-admin-other-password = Istnieje już konto z tym adresem i innym hasłem.

recover-title = Ustaw nowe hasło
recover-first-title = Wybierz hasło
recover-welcome = Witamy w { $name }
recover-first-for = Wybierz hasło dla <strong>{ $email }</strong>
recover-effect = { $keeps_factor ->
    [true] To zakończy wszystkie pozostałe sesje i usunie tokeny dostępu, klucze dostępu oraz aplikacje uwierzytelniające, z wyjątkiem klucza lub aplikacji, których tu użyjesz. Potem możesz dodać je ponownie. W niektórych aplikacjach Twoja sesja może jednak pozostać aktywna.
   *[false] To zakończy wszystkie pozostałe sesje i usunie tokeny dostępu, klucze dostępu oraz aplikacje uwierzytelniające. Potem możesz dodać je ponownie. W niektórych aplikacjach Twoja sesja może jednak pozostać aktywna.
}
recover-codes-kept = Twoje kody odzyskiwania pozostaną ważne, chyba że użyjesz tu jednego z nich. Wtedy wszystkie klucze dostępu, aplikacja i pozostałe kody zostaną usunięte, a weryfikacja dwuetapowa wyłączona.
recover-codes-removed = Usunie to też Twoje kody odzyskiwania.
recover-new-password = Nowe hasło
recover-code = Kod
recover-code-hint = Z aplikacji uwierzytelniającej lub jeden z Twoich kodów odzyskiwania.
recover-button = Ustaw hasło
recover-with-passkey = Ustaw hasło kluczem dostępu
recover-use-code = Zamiast tego użyj kodu
recover-use-passkey = Użyj klucza dostępu zamiast kodu
recover-lost-all = Nie masz już urządzenia ani kodów? Administrator może zresetować weryfikację dwuetapową.

## The second step of a sign-in, and confirming that it is you.

passkey-use = Użyj klucza dostępu
passkey-needs-script = Klucze dostępu wymagają JavaScriptu, który jest wyłączony w tej przeglądarce.
passkey-known = Na tym urządzeniu jest już Twój klucz dostępu.
factor-not-now = Nie teraz

second-step-service = aby przejść do <strong>{ $service }</strong>
second-step-app-code = Kod z aplikacji uwierzytelniającej
second-step-recovery-code = Kod odzyskiwania
second-step-recovery-hint = To kody zapisane przez Ciebie podczas konfigurowania weryfikacji dwuetapowej. Każdy działa tylko raz.
second-step-passkey = To konto ma klucz dostępu. Urządzenie poprosi o odcisk palca, skan twarzy lub swój kod PIN.
second-step-use-app = Użyj aplikacji uwierzytelniającej
second-step-no-codes = Nie masz już kodów? Administrator może zresetować weryfikację dwuetapową.
second-step-lost = Nie masz już urządzenia? <recovery>Użyj kodu odzyskiwania</recovery>
second-step-lost-without-codes = Nie masz już urządzenia? Administrator może zresetować weryfikację dwuetapową.
second-step-wrong-passkey = Ten klucz dostępu nie został przyjęty. Spróbuj ponownie lub wybierz inny sposób.
second-step-wrong-app-code = Ten kod jest nieprawidłowy lub został już użyty. Aplikacja pokazuje nowy co 30 sekund.
second-step-wrong-recovery-code = Ten kod odzyskiwania jest nieprawidłowy lub został już użyty. Każdy działa tylko raz.

confirm-title = Potwierdź, że to Ty
confirm-to-continue = Potwierdź, że to Ty, aby przejść dalej
confirm-to-continue-to = Potwierdź, że to Ty, aby przejść do { $service }
confirm-to-change-email = Potwierdź, że to Ty, aby zmienić adres e-mail
confirm-to-set-password = Potwierdź, że to Ty, aby ustawić nowe hasło
confirm-to-delete-account = Potwierdź, że to Ty, aby usunąć swoje konto
confirm-to-add-app = Potwierdź, że to Ty, aby dodać aplikację uwierzytelniającą
confirm-to-add-passkey = Potwierdź, że to Ty, aby dodać klucz dostępu
confirm-to-remove-app = Potwierdź, że to Ty, aby usunąć aplikację uwierzytelniającą
confirm-to-remove-passkey = Potwierdź, że to Ty, aby usunąć klucz dostępu „{ $name }”
confirm-to-remove-lost = Potwierdź, że to Ty, aby usunąć to, co zostało utracone
confirm-to-make-codes = Potwierdź, że to Ty, aby utworzyć nowe kody odzyskiwania
confirm-to-choose-second-step = { $demanded ->
    [true] Potwierdź, że to Ty, aby włączyć weryfikację dwuetapową
   *[false] Potwierdź, że to Ty, aby wyłączyć weryfikację dwuetapową
}
confirm-to-connect = Potwierdź, że to Ty, aby połączyć konto zewnętrzne
confirm-to-disconnect = Potwierdź, że to Ty, aby odłączyć konto { $provider }
confirm-to-make-token = Potwierdź, że to Ty, aby utworzyć token
confirm-to-make-key = Potwierdź, że to Ty, aby utworzyć klucz aplikacji
confirm-to-make-guest-link = Potwierdź, że to Ty, aby utworzyć link dla gości
confirm-to-end-key = Potwierdź, że to Ty, aby unieważnić klucz aplikacji „{ $name }”
confirm-to-end-guest-link = Potwierdź, że to Ty, aby unieważnić link dla gości „{ $name }”
confirm-to-end-token = Potwierdź, że to Ty, aby unieważnić token „{ $name }”
confirm-to-invite = Potwierdź, że to Ty, aby kogoś zaprosić
confirm-to-withdraw = Potwierdź, że to Ty, aby wycofać zaproszenie
confirm-to-change-group = Potwierdź, że to Ty, aby zmienić grupę
confirm-to-change-app = Potwierdź, że to Ty, aby zmienić aplikację
confirm-to-change-access = Potwierdź, że to Ty, aby zmienić reguły dostępu
confirm-to-change-settings = Potwierdź, że to Ty, aby zmienić ustawienia
confirm-to-approve = Potwierdź, że to Ty, aby zatwierdzić konto { $email }
confirm-to-disable = Potwierdź, że to Ty, aby wyłączyć konto { $email }
confirm-to-enable = Potwierdź, że to Ty, aby włączyć konto { $email }
confirm-to-make-admin = Potwierdź, że to Ty, aby nadać kontu { $email } rolę administratora
confirm-to-remove-admin = Potwierdź, że to Ty, aby odebrać kontu { $email } rolę administratora
confirm-to-reset-factors = Potwierdź, że to Ty, aby usunąć klucze dostępu, aplikację i kody konta { $email }
confirm-to-sign-out-user = Potwierdź, że to Ty, aby wylogować { $email }
confirm-to-recover-user = Potwierdź, że to Ty, aby pozwolić { $email } ustawić nowe hasło
confirm-to-delete-user = Potwierdź, że to Ty, aby usunąć konto { $email }
confirm-to-set-groups = Potwierdź, że to Ty, aby zmienić grupy konta { $email }
confirm-to-change-user = Potwierdź, że to Ty, aby zmienić konto { $email }
confirm-why = To chroni konto { $email }, gdyby z Twojej przeglądarki korzystał ktoś inny.
confirm-code = Kod z aplikacji uwierzytelniającej lub kod odzyskiwania
confirm-password = Hasło
confirm-continue = Dalej
confirm-with-provider = Kontynuuj przez { $provider }
confirm-by-mail = Możesz to też potwierdzić linkiem z e-maila, który wyślemy na adres { $email }.
confirm-send-mail = Wyślij e-mail
confirm-use-code = Potwierdź kodem
confirm-mailed = Wysłaliśmy e-mail na adres { $email }. Otwórz podany w nim link w tej przeglądarce, a potem kontynuuj tutaj.
confirm-no-password = To konto nie ma jeszcze hasła. Ustaw je przez link od administratora i potwierdź tym hasłem, że to Ty.
confirm-no-password-command = Aby wyświetlić link, uruchom na serwerze to polecenie: <code>{ $command }</code>
confirm-wrong-password = To nie jest Twoje hasło.
confirm-wrong-code = Ten kod jest nieprawidłowy lub został już użyty.
confirm-wrong-passkey = Ten klucz dostępu nie został przyjęty.

confirm-factor-title = { $step ->
    [true] Włącz weryfikację dwuetapową
   *[false] Potwierdź klucz dostępu
}
confirm-factor-explained = { $step ->
    [true] Od teraz logowanie będzie wymagać także dodanego właśnie klucza dostępu lub aplikacji. Jeśli nic nie zostało dodane przez Ciebie, ktoś inny zna Twoje hasło: opuść tę stronę i zmień je.
   *[false] Będzie się wtedy liczyć jako dwa składniki i pozostanie po zmianie hasła. Jeśli nie został dodany przez Ciebie, ktoś inny zna Twoje hasło: opuść tę stronę i zmień je.
}
confirm-factor-code = Kod z nowej aplikacji lub nowy kod odzyskiwania
confirm-factor-code-hint = Każdy kod działa tylko raz. Jeśli aplikacja nadal pokazuje kod wpisany wcześniej, poczekaj na następny.
confirm-factor-submit = Potwierdź
confirm-factor-with-passkey = Potwierdź nowym kluczem dostępu

## Passwords, passkeys, authenticator apps and recovery codes of an account.

offer-title = Następnym razem zaloguj się szybciej
offer-explained = Dzięki kluczowi dostępu zalogujesz się odciskiem palca, skanem twarzy lub kodem PIN tego urządzenia. Twoje hasło nadal będzie działać.
offer-accept = Utwórz klucz dostępu
offer-effects = Utwórz go tylko na własnym urządzeniu. Spowoduje to jednorazowe wylogowanie na Twoich pozostałych urządzeniach.
offer-confirm = Potem otwórz link, który wyślemy Ci e-mailem. Do tego czasu klucz dostępu nie jest potwierdzony, a ustawienie nowego hasła go usunie.
offer-decline = Nie, dziękuję. Dalej
offer-decline-to = Nie, dziękuję. Przejdź do { $service }

lost-title = Czy Twoje urządzenie zaginęło?
lost-codes-left = { $count ->
    [0] Zalogowano Twoim ostatnim kodem odzyskiwania.
    [one] Zalogowano kodem odzyskiwania. Został 1 kod.
    [few] Zalogowano kodem odzyskiwania. Zostały { $count } kody.
    [many] Zalogowano kodem odzyskiwania. Zostało { $count } kodów.
   *[other] Zalogowano kodem odzyskiwania. Zostało { $count } kodu.
}
lost-choose = Wybierz, co zostało utracone, aby nikt inny nie mógł tego użyć.
lost-device = { $kind ->
    [passkey] Klucz dostępu <strong>{ $name }</strong>, dodany { $added }
   *[totp] <strong>Aplikacja uwierzytelniająca</strong>, dodana { $added }
}
lost-replace = Zastąp nowym kluczem dostępu
lost-remove = Tylko usuń
lost-remove-hint = { $required ->
    [true] Musi pozostać jeden klucz dostępu lub jedna aplikacja. Możesz też <app>skonfigurować nową aplikację uwierzytelniającą</app>.
   *[false] Jeśli usuniesz ostatni klucz dostępu lub ostatnią aplikację i nie dodasz nic w zamian, weryfikacja dwuetapowa zostanie wyłączona. Możesz też <app>skonfigurować nową aplikację uwierzytelniającą</app>.
}
lost-nothing-chosen = Najpierw wybierz, co zostało utracone.
lost-nothing = Nic nie zginęło, dalej
lost-nothing-to = Nic nie zginęło, przejdź do { $service }

security-title = Bezpieczeństwo
security-continue-to = Przejdź do { $service }
security-did-password = Hasło zostało zmienione, a Twoje pozostałe sesje zakończone.
security-did-disconnected = Hasło zostało zmienione, a Twoje pozostałe sesje zakończone. Twoje konta zewnętrzne zostały odłączone: połącz je ponownie, jeśli się nimi logujesz. Pochodzące z nich grupy wrócą, gdy następnym razem zalogujesz się tymi kontami.
security-did-added = Od teraz możesz logować się tą metodą. Twoje pozostałe sesje zostały zakończone.
security-did-removed = Metoda logowania została usunięta, a Twoje pozostałe sesje zakończone.
security-did-chosen = Twój wybór został zapisany, a pozostałe sesje zakończone.
security-did-mail = Wysłaliśmy Ci e-mail. Aby dokończyć, otwórz podany w nim link.
security-did-confirmed = Metoda logowania została potwierdzona i od teraz obowiązuje.
security-did-confirm-nothing = Nie ma czego potwierdzać: dodana metoda została usunięta.
security-did-shown = Te kody zostały pokazane jeden raz. Jeśli nie masz ich zapisanych, utwórz nowe.
security-did-proved = Dziękujemy. Teraz wpisz nowe hasło.
security-did-recovered = Hasło zostało ustawione. Twoje klucze dostępu, aplikacja i kody odzyskiwania zostały usunięte, więc weryfikacja dwuetapowa jest wyłączona. Dodaj ponownie klucz dostępu lub aplikację.
security-did-expired = To trwało zbyt długo. Zacznij od nowa.
security-factor-required = { $name } wymaga drugiego sposobu potwierdzania tożsamości. Aby przejść dalej, dodaj klucz dostępu lub aplikację uwierzytelniającą.
security-mail-title = Został jeszcze jeden krok
security-mail-passkey = Nowym kluczem dostępu możesz się już logować. Aby zachować go po zmianie hasła i używać do weryfikacji dwuetapowej, otwórz link z e-maila wysłanego na adres { $email }.
security-mail-second-step = Otwórz link z e-maila, który wysłaliśmy na adres { $email }. Od tej chwili dodana metoda zacznie obowiązywać, a samo hasło przestanie wystarczać.
security-mail-again = Wyślij e-mail ponownie
security-mail-missing = Jeśli e-mail nie dotrze, poproś administratora o link do ustawienia nowego hasła. To, co dodasz zaraz potem, zacznie obowiązywać od razu.
security-next-title = Twoje następne logowanie
security-next-plain = { $password ->
    [true] Wystarczy Twoje hasło.
   *[false] Nie masz hasła ani klucza dostępu. Dodaj jedno z nich, aby zawsze móc się tu zalogować.
}
security-next-passkey = { $password ->
    [true] Użyj klucza dostępu lub hasła. Wystarczy jedno z nich.
   *[false] Użyj klucza dostępu. Twoje pozostałe metody logowania działają bez niego.
}
security-next-demanded-passkey = { $app ->
    [true] Wystarczy klucz dostępu. Po wpisaniu hasła potrzebujesz jeszcze klucza dostępu lub kodu z aplikacji.
   *[false] Wystarczy klucz dostępu. Samo hasło nie wystarczy: na urządzeniu bez klucza dostępu potrzebujesz jeszcze kodu odzyskiwania.
}
security-next-demanded-app = Po wpisaniu hasła potrzebujesz kodu z aplikacji uwierzytelniającej.
security-step-on = Weryfikacja dwuetapowa włączona
security-step-off = Weryfikacja dwuetapowa wyłączona
security-step-explained = Dzięki weryfikacji dwuetapowej ktoś, kto pozna Twoje hasło, i tak się nie zaloguje. Na każdym urządzeniu potrzebujesz wtedy klucza dostępu lub kodu odzyskiwania.
security-step-demand = Włącz weryfikację dwuetapową
security-step-end = Wyłącz weryfikację dwuetapową
security-step-end-question = Do zalogowania wystarczy wtedy samo hasło – Tobie i każdemu, kto je zna. Wszystkie Twoje pozostałe sesje zostaną zakończone.
security-step-end-yes = Tak, wyłącz
security-step-by-policy = { $name } wymaga weryfikacji dwuetapowej.
security-step-impossible = Aby po wpisaniu hasła korzystać z weryfikacji dwuetapowej, dodaj i potwierdź klucz dostępu lub aplikację uwierzytelniającą.
security-added = Dodano { $added }
security-added-used = Dodano { $added }, ostatnio użyto { $used }
security-unconfirmed = Nie potwierdzono
security-remove = Usuń
security-remove-yes = Tak, usuń
security-passkeys-title = Klucze dostępu
security-passkeys-explained = Loguj się odciskiem palca, skanem twarzy lub kodem PIN urządzenia. Klucz dostępu zastępuje hasło i kod. Nie da się go odgadnąć, a fałszywe strony nie mogą go wykraść.
security-passkey-add = Dodaj klucz dostępu
security-passkey-required = Jest tu wymagany. Aby go usunąć, najpierw dodaj inny klucz dostępu lub aplikację.
security-passkey-remove-question = Nie zalogujesz się już tym kluczem dostępu. Wszystkie Twoje pozostałe sesje zostaną zakończone.
security-app-title = Aplikacja uwierzytelniająca
security-app-explained = Aplikacja w telefonie co 30 sekund pokazuje nowy kod. Wpisujesz go po haśle.
security-app-add = Dodaj aplikację uwierzytelniającą
security-app-move = Przenieś do innej aplikacji
security-app-required = Jest tu wymagana. Aby ją usunąć, najpierw dodaj klucz dostępu.
security-app-remove-question = Nie zalogujesz się już kodami z tej aplikacji. Wszystkie Twoje pozostałe sesje zostaną zakończone.
security-codes-title = Kody odzyskiwania
security-codes-explained = Jeśli stracisz urządzenie, każdy z tych kodów zastąpi je jeden raz podczas weryfikacji dwuetapowej.
security-codes-few = Zostało Ci niewiele kodów. Utwórz nowe, zanim będą potrzebne.
security-codes-none = Nie masz kodów. Utwórz je, zanim będą potrzebne.
security-codes-left = Pozostałe kody: { $count }, utworzone { $made }
security-codes-new = Utwórz nowe kody
security-codes-new-question = Twoje obecne kody przestaną działać.
security-codes-new-yes = Tak, utwórz nowe kody
security-providers-title = Konta zewnętrzne
security-providers-explained = Loguj się kontem, które już masz.
security-connected = Połączono { $connected }
security-connected-used = Połączono { $connected }, ostatnio użyto { $used }
security-provider-connect = Połącz konto { $provider }
security-provider-remove-question = { $waiting ->
    [true] Nie zalogujesz się już tym kontem { $provider }. Wszystkie Twoje pozostałe sesje zostaną zakończone, a metody logowania, które czekają na potwierdzenie e-mailem, zostaną usunięte.
   *[false] Nie zalogujesz się już tym kontem { $provider }. Wszystkie Twoje pozostałe sesje zostaną zakończone.
}
security-password-title = Hasło
security-password-explained = { $password ->
    [true] Ustawienie nowego hasła zakończy wszystkie Twoje pozostałe sesje.
   *[false] Logujesz się bez hasła. Jeśli je ustawisz, wszystkie Twoje pozostałe sesje zostaną zakończone.
}
security-password-disconnects = Odłączy to także Twoje konta zewnętrzne. Potem możesz połączyć je ponownie. Pochodzące z nich grupy wrócą, gdy następnym razem zalogujesz się tymi kontami.
security-password-removes = Usunięte zostaną też metody logowania, które czekają na potwierdzenie e-mailem.
security-password-keeps = Twoje pozostałe klucze dostępu zostaną zachowane: usuń te, których nie rozpoznajesz.
security-password-current = Obecne hasło
security-password-in-directory = Obowiązuje Twoje hasło z katalogu Twojej organizacji. Zmień je tam.
security-password-new = Nowe hasło
security-password-change = Zmień hasło
security-password-set = Ustaw hasło
security-password-end-tokens = { $count ->
    [one] Unieważnij też mój token, klucz aplikacji lub link dla gości: każdy, kto go używa, straci dostęp
    [few] Unieważnij też moje tokeny, klucze aplikacji i linki dla gości (łącznie { $count }): każdy, kto ich używa, straci dostęp
    [many] Unieważnij też moje tokeny, klucze aplikacji i linki dla gości (łącznie { $count }): każdy, kto ich używa, straci dostęp
   *[other] Unieważnij też moje tokeny, klucze aplikacji i linki dla gości (łącznie { $count }): każdy, kto ich używa, straci dostęp
}
security-wrong-password = To nie jest Twoje obecne hasło.

new-passkey-explained = Urządzenie poprosi o odcisk palca, skan twarzy lub swój kod PIN. Żadne z tych danych nie opuszczają urządzenia.
new-passkey-next-time = { $compulsory ->
    [true] Następnym razem zalogujesz się kluczem dostępu. Samo hasło nie wystarczy.
   *[false] Następnym razem zalogujesz się kluczem dostępu. Na innych urządzeniach logujesz się tak jak dotąd.
}
new-passkey-name = Nazwa
new-passkey-name-hint = Pozwala odróżnić klucze dostępu, na przykład: telefon
new-passkey-submit = Utwórz klucz dostępu
new-passkey-unsupported = Jeśli nie widzisz przycisku, ta przeglądarka nie obsługuje kluczy dostępu. <app>Zamiast tego dodaj aplikację uwierzytelniającą</app>

new-app-next-time = Od tej chwili po wpisaniu hasła potrzebny będzie kod z tej aplikacji.
new-app-replaces = Zastąpi ona Twoją obecną aplikację. Kody z tamtej aplikacji przestaną działać.
new-app-scan = Zeskanuj ten kod aplikacją uwierzytelniającą. Tę funkcję ma też wiele menedżerów haseł.
new-app-qr = Kod QR dla aplikacji uwierzytelniającej
new-app-here = Masz aplikację na tym urządzeniu? <open>Otwórz ją tutaj</open> lub wpisz ten klucz:
new-app-wait = Poczekaj, aż aplikacja pokaże następny kod. Jeśli nie pokazuje żadnego dla tej witryny, <again>zacznij od nowa</again>.
new-app-code = Kod widoczny teraz w aplikacji
new-app-submit = Dodaj aplikację

recovery-codes-title = Twoje kody odzyskiwania
recovery-codes-explained = Zastępują utracone urządzenie podczas weryfikacji dwuetapowej. Każdy działa tylko raz. <strong>Zobaczysz je tylko teraz.</strong>
recovery-codes-owner = { $name }, { $email }
recovery-codes-save = Zapisz je w menedżerze haseł lub wydrukuj tę stronę.
recovery-codes-wait = Został jeszcze jeden krok: otwórz link z e-maila, który wysłaliśmy na adres { $email }.
recovery-codes-saved = Mam je zapisane

## The other pages of one's own account.

account-title = Twoje konto

account-tab-profile = Profil
account-tab-security = Bezpieczeństwo
account-tab-sessions = Sesje
account-tab-apps = Aplikacje
account-tab-tokens = Tokeny

account-home-welcome-name = Witaj, { $name }
account-home-welcome = Witaj
account-home-lead = Zalogowano Cię na każdym serwerze, który korzysta z tej sesji.
account-home-waits = Twoje konto czeka na zatwierdzenie. Usługi objęte tym logowaniem otworzysz, gdy administrator zatwierdzi Twoje konto.
account-home-name = Imię i nazwisko
account-home-email = E-mail
account-home-to-demo = Przejdź do demo

account-profile-waits = Twoje konto czeka na zatwierdzenie. Z tej strony możesz już korzystać. Usługi objęte tym logowaniem otworzysz, gdy administrator zatwierdzi Twoje konto.
account-profile-name = Imię i nazwisko
account-profile-unsaved = Konieczne było ponowne zalogowanie, więc imię i nazwisko nie są jeszcze zapisane. Sprawdź je i zapisz.
account-profile-save-names = Zapisz imię i nazwisko
account-profile-details = Dane
account-profile-username-hint = Możesz się nią logować.
account-profile-fixed = Może to zmienić administrator.
account-profile-in-directory = Twoje imię, nazwisko i adres e-mail pochodzą z katalogu Twojej organizacji. Zmień je tam.
account-profile-save-details = Zapisz dane

account-email = Adres e-mail
account-email-confirmed = Potwierdzony
account-email-unconfirmed = Niepotwierdzony
account-email-confirm = Ten adres nie jest jeszcze potwierdzony, więc usługi go nie widzą. <send>Wyślij e-mail, aby go potwierdzić</send>
account-email-admin-confirms = Usługi zobaczą Twój adres, gdy administrator potwierdzi, że należy do Ciebie.
account-email-hint = { $mail ->
    [true] Logujesz się nim. Aby potwierdzić nowy adres, wyślemy Ci e-mail z linkiem.
   *[false] Logujesz się nim.
}
account-email-change = Zmień adres

account-data = Twoje dane
account-data-hint = Masz konto od { $date }. Plik zawiera dane Twojego konta, ale nie dziennik Twojej aktywności. Usługi przechowują własne dane.
account-data-download = Pobierz swoje dane

account-delete = Usuń konto
account-delete-question = To usunie Twoje konto, zakończy wszystkie Twoje sesje i unieważni wszystkie tokeny. Nie można tego cofnąć.
account-delete-which = Usuwasz konto { $email }.
account-delete-yes = Tak, usuń moje konto

account-deleted = Twoje konto zostało usunięte
account-deleted-lead = Wylogowano Cię wszędzie. W niektórych aplikacjach Twoja sesja może jednak pozostać aktywna. Używane przez Ciebie usługi mogą przechowywać własne dane: poproś w nich o usunięcie tych danych.
account-deleted-to-start = Przejdź do strony głównej

account-connect-title = Połącz konto
account-connect-question = Połączyć Twoje konto { $provider }?
account-connect-effect = Od teraz możesz się nim logować na konto { $email }. Twoje pozostałe sesje zostaną zakończone. Kontynuuj tylko wtedy, gdy to konto { $provider } należy do Ciebie.
account-connect = Połącz
account-connect-not-now = Nie teraz

account-sessions = Gdzie masz aktywne sesje
account-sessions-hint = Zakończ każdą sesję, której nie rozpoznajesz, a potem <change>zmień hasło</change>.
account-sessions-short-for-roles = Konta z rolą, takie jak to, zawsze otrzymują tu krótką sesję, nawet z opcją „Nie wylogowuj mnie na tym urządzeniu”.
account-sessions-current = Ta sesja
account-sessions-end-others = Zakończ wszystkie pozostałe
account-sessions-end-question = To wyloguje Cię wszędzie poza tym miejscem. W niektórych aplikacjach Twoja sesja może jednak pozostać aktywna.
account-sessions-end-yes = Tak, zakończ je

account-apps-title = Połączone aplikacje
account-apps = Aplikacje, które Cię znają
account-apps-none = Brak połączonych aplikacji
account-apps-hint = Do tych aplikacji zalogowano się Twoim kontem. Jeśli zakończysz dostęp aplikacji, Twoje zalogowanie w niej może się utrzymać do końca jej własnej sesji. W każdej chwili możesz zalogować się w niej ponownie.
account-apps-current = Ta sesja
account-apps-since = { $offline ->
    [true] Od { $date }, także po Twoim wylogowaniu
   *[false] Od { $date }
}
account-apps-receives = Otrzymuje
account-apps-end = Zakończ dostęp aplikacji { $app }
account-apps-none-hint = Tu pojawią się aplikacje, do których zalogujesz się tym kontem.

account-tokens = Twoje tokeny
account-tokens-none = Nie masz jeszcze tokenów
account-tokens-new = { $kind ->
    [key] Twój nowy klucz aplikacji
    [guest_link] Twój nowy link dla gości
   *[token] Twój nowy token
}
account-tokens-copy = Skopiuj go teraz: jest pokazywany tylko raz.
account-tokens-hint = Tokeny pozwalają programom działać w Twoim imieniu bez Twojego hasła. Token jest ważny, dopóki nie wygaśnie lub nie unieważnisz go przyciskiem „Zakończ”. Przy zmianie hasła wybierasz, czy unieważnić też tokeny. Zresetowanie hasła linkiem unieważnia tokeny.
account-tokens-until = Zakres: { $scopes }, do { $date }
account-tokens-endless = Zakres: { $scopes }, bezterminowo
account-tokens-used = Utworzono { $created }, ostatnio użyto { $used }
account-tokens-unused = Utworzono { $created }, nigdy nie użyto
account-tokens-end = { $kind ->
    [key] Zakończ ważność klucza aplikacji { $name }
    [guest_link] Zakończ ważność linku dla gości { $name }
   *[token] Zakończ ważność tokenu { $name }
}
account-tokens-create-title = Utwórz token
account-tokens-name = Nazwa
account-tokens-valid-for = Ważny przez
account-tokens-year = rok
account-tokens-never = dopóki go nie unieważnię
account-tokens-scopes = Co może robić?
account-tokens-scope-profile = Widzieć, kim jesteś
account-tokens-scope-sessions = Wyświetlać i kończyć Twoje sesje
account-tokens-scope-admin = Działać jako administrator
account-tokens-scope-settings = Zmieniać ustawienia, grupy i aplikacje
account-tokens-scope-people = Zarządzać kontami osób, na ile pozwala Twoja rola
account-tokens-scope-read-settings = Odczytywać ustawienia, grupy i aplikacje
account-tokens-scope-activity = Odczytywać dziennik audytu
account-tokens-create = Utwórz token

account-keys = Klucze aplikacji
account-keys-hint = Klucz aplikacji jest przeznaczony dla aplikacji w telefonie lub programu, które nie potrafią wyświetlić strony logowania. Otwiera Ci jedną aplikację i nic więcej.
account-keys-how = Jeśli program prosi o nazwę użytkownika i hasło, wpisz dowolną nazwę, a jako hasło ten klucz. Jeśli pozwala dodać nagłówek, nazwij go Sojourn-Token i jako wartość podaj ten klucz.
account-keys-create-title = Utwórz klucz aplikacji
account-keys-only = Adres aplikacji
account-keys-only-hint = Na przykład photos.example.com albo files.example.com/dav, jeśli chodzi tylko o tę część.
account-keys-name-hint = Gdzie go używasz, na przykład „Mój telefon”.
account-keys-create = Utwórz klucz aplikacji

account-guest-links = Linki dla gości
account-guest-links-hint = Link dla gości pozwala osobom bez konta obejrzeć stronę, którą Ty możesz otworzyć. Gdy go unieważnisz, od razu stracą dostęp.
account-guest-links-how = Wysyłaj go tylko osobom, którym wolno zobaczyć tę stronę: każdy, kto ma link, może go użyć.
account-guest-links-left = { $count ->
    [0] Limit użyć został wyczerpany. Goście, którzy otworzyli link, nadal mają dostęp.
    [one] Zostało { $count } użycie z { $all }
    [few] Zostały { $count } użycia z { $all }
    [many] Zostało { $count } użyć z { $all }
   *[other] Zostało { $count } użycia z { $all }
}
account-guest-links-create-title = Utwórz link dla gości
account-guest-links-url = Adres strony
account-guest-links-url-hint = Skopiuj go z przeglądarki. Goście mogą też otworzyć wszystko, co znajduje się pod nim, na przykład /2026/may pod /2026. To, co następuje po ? lub #, ich nie ogranicza.
account-guest-links-also = Inne części aplikacji
account-guest-links-also-hint = Jeśli strona potrzebuje obrazów lub stylów z innych miejsc, podaj te części, na przykład /assets /images.
account-guest-links-uses = Ile razy można go użyć?
account-guest-links-uses-hint = Każde użycie daje dostęp jednej przeglądarce, dopóki link nie wygaśnie.
account-guest-links-name-hint = Goście jej nie widzą.
account-guest-links-create = Utwórz link dla gości

guest-title = Udostępniono Ci stronę
guest-lead = Ten link pozwala otworzyć stronę w witrynie { $host } bez konta, do { $date }.
guest-uses = { $count ->
    [one] Można go użyć jeszcze raz. Otwórz go w przeglądarce, w której chcesz oglądać stronę.
    [few] Można go użyć jeszcze { $count } razy.
    [many] Można go użyć jeszcze { $count } razy.
   *[other] Można go użyć jeszcze { $count } razy.
}
guest-open = Otwórz stronę
guest-again = Ten link był już używany w tej przeglądarce? <page>Przejdź od razu do strony</page>
guest-used-title = Ten link został wykorzystany
guest-used-text = Nie da już dostępu kolejnej przeglądarce. Poproś osobę, która go wysłała, o nowy.
guest-invalid-title = Ten link nie działa
guest-invalid-text = Wygasł, został unieważniony lub jest niepełny. Poproś osobę, która go wysłała, o nowy.

account-did-details = Twoje dane zostały zapisane.
account-did-names = Imię i nazwisko zostały zapisane.
account-did-address = Twój adres e-mail został zmieniony na { $email }.
account-did-email = Twój adres e-mail został potwierdzony.
account-did-proved = Dziękujemy. Teraz wpisz nowy adres e-mail.
account-did-end-session = Sesja została zakończona.
account-did-end-others = Wszystkie Twoje pozostałe sesje zostały zakończone.
account-did-gone = Ta sesja zakończyła się już wcześniej.
account-did-end-app = Aplikacja nie ma już dostępu do Twojego konta.
account-did-shown = Nowy token, klucz aplikacji lub link dla gości jest pokazywany tylko przez pięć minut. Jeśli nie masz go zapisanego, zakończ go i utwórz nowy.
account-did-end-token = Token nie jest już ważny.
account-did-end-key = Klucz aplikacji nie jest już ważny.
account-did-end-guest-link = Link dla gości nie jest już ważny, a goście stracili dostęp.

account-wrong-lifetime = Wybierz jeden z podanych okresów.

## The pages of administrators.

admin-history-deleted-admin = administrator, którego konto usunięto
admin-history-operator = polecenie na węźle
admin-history-approved = Zatwierdzono
admin-history-verified = Zatwierdzono i potwierdzono adres
admin-history-disabled = Wyłączono
admin-history-enabled = Włączono
admin-history-made-admin = Nadano rolę administratora
admin-history-removed-admin = Odebrano uprawnienia administratora
admin-history-reset-factors = Usunięto klucze dostępu, aplikacje i kody
admin-history-ended-sessions = Zakończono wszystkie sesje
admin-history-ended-session = Zakończono jedną sesję
admin-history-groups = Zmieniono grupy
admin-history-details = Zmieniono dane
admin-history-email = Zmieniono adres
admin-history-password = Ustawiono hasło
admin-history-link = Utworzono link do ustawienia nowego hasła

## The start page with the apps.

start-title = Aplikacje
start-heading = Twoje aplikacje
start-waiting = Twoje konto czeka na zatwierdzenie. Gdy administrator je zatwierdzi, otworzysz tu aplikacje.
start-no-apps = Nie ma jeszcze aplikacji dla Twojego konta.
start-how-to-add = Aplikacje pojawią się tutaj, gdy <add>je dodasz</add> lub gdy reguły dostępu wskażą ich hosty.

## Signing in to apps, and what a proxy shows instead of a service.

oauth-consent-title = Zezwól aplikacji
oauth-consent-heading = Przejść do { $app }?
oauth-consent-lead = Aplikacja { $app } chce wiedzieć, kim jesteś. Zalogowano jako <strong>{ $email }</strong>.
oauth-consent-receives = Aplikacja otrzyma:
oauth-consent-native = Przejdziesz do aplikacji na tym urządzeniu. Zezwól tylko wtedy, gdy logowanie w niej zostało przed chwilą rozpoczęte przez Ciebie.
oauth-consent-allow = Zezwól
oauth-consent-deny = Nie zezwalaj
oauth-consent-other-account = To nie Ty? <other>Użyj innego konta</other>
oauth-scope-openid = Identyfikator Twojego konta
oauth-scope-profile = Twoje imię i nazwisko
oauth-scope-email = Twój adres e-mail
oauth-scope-groups = Twoje grupy
oauth-scope-offline = Dostęp do tych danych także po Twoim wylogowaniu
oauth-refused-title = Ta aplikacja nie może Cię zalogować
oauth-refused-text = Aplikacja, która Cię tu skierowała, nie jest poprawnie skonfigurowana. Powiadom osoby, które ją prowadzą.
oauth-denied-title = Brak dostępu
oauth-denied-text = Twoje konto nie ma dostępu do aplikacji { $app }.
oauth-denied-network = Nie możesz otworzyć aplikacji { $app } z sieci, z której korzystasz.
oauth-denied-hint = Jeśli potrzebujesz dostępu, poproś o niego administratora.
oauth-denied-back = Wróć do { $app }
oauth-continue-at = Przejdziesz do { $host }.
oauth-departure-title = Chwileczkę
oauth-continue = Dalej
oauth-continue-in-app = Przejdziesz do aplikacji.
oauth-signed-out-title = Wylogowano Cię
oauth-signed-out-text = Twoja sesja została zakończona tutaj i w aplikacjach, które z niej korzystają.
oauth-signed-out-no-way-back = Możesz zamknąć tę stronę. Informacja dla osób prowadzących aplikację: { $why }
oauth-sign-in-again = Zaloguj się ponownie
oauth-request-too-long = Żądanie aplikacji jest za długie.

proxy-signed-in-as = Zalogowano jako { $email }.
proxy-to-account = Twoje konto
proxy-to-server = Twoje aplikacje
proxy-other-account = Użyj innego konta
proxy-waiting-title = Oczekiwanie na zatwierdzenie
proxy-waiting-explanation = Zanim otworzysz tę stronę, administrator musi zatwierdzić Twoje konto.
proxy-waiting-for-app = Zanim otworzysz aplikację { $app }, administrator musi zatwierdzić Twoje konto.
proxy-waiting-advice = Poczekaj na zatwierdzenie, a potem odśwież tę stronę.
proxy-forbidden-title = Brak dostępu
proxy-forbidden-explanation = Nie masz dostępu do tej strony.
proxy-forbidden-in-app = Nie masz dostępu do tej strony aplikacji { $app }.
proxy-forbidden-advice = Jeśli potrzebujesz dostępu, poproś o niego administratora.
proxy-uncovered-explanation = Dostęp do tej strony nie został skonfigurowany, więc nikt nie może jej otworzyć.
proxy-uncovered-advice = Sprawdź adres. Jeśli jest poprawny, powiadom administratora: dziennik serwera podaje, co należy zrobić.
proxy-network-explanation = Nie możesz otworzyć tej strony z sieci, z której korzystasz.
proxy-network-advice = Połącz się z siecią lub VPN swojej organizacji i spróbuj ponownie.
proxy-proof-required = Ta strona wymaga drugiego składnika lub niedawnego zalogowania.
proxy-proof-explanation = Najpierw musisz potwierdzić, że to Ty, więc wpisane dane nie zostały zapisane.
proxy-proof-advice = Aby zachować wpisane dane, otwórz link w nowej karcie i potwierdź, że to Ty. Potem cofnij się w tej karcie i wyślij formularz ponownie.
proxy-sign-in-advice = Potem wrócisz tutaj.
proxy-form-explanation = Nie masz aktywnej sesji, więc wpisane dane nie zostały zapisane.
proxy-form-advice = Aby zachować wpisane dane, otwórz link w nowej karcie i zaloguj się. Potem cofnij się w tej karcie i wyślij formularz ponownie.
proxy-entry-title = Nie udało się Cię tu zalogować
proxy-cookies-explanation = Przeglądarka nie wysłała pliku cookie, którego wymaga { $host }.
proxy-cookies-advice = Zezwól na pliki cookie w tej witrynie i odśwież stronę. Jeśli to nie pomoże, powiadom osoby prowadzące witrynę.
proxy-setup-explanation = Zalogowano Cię, ale witryna { $host } nie jest skonfigurowana tak, aby akceptować to logowanie.
proxy-setup-advice = Powiadom osoby prowadzące tę witrynę.
proxy-ambiguous-title = Niejednoznaczne żądanie
proxy-ambiguous-advice = Sprawdź adres lub zacznij od strony głównej tej witryny.
proxy-ambiguous-host = Hosta z tego adresu nie da się porównać z regułą dostępu.
proxy-ambiguous-path = Ścieżka w tym adresie jest niejednoznaczna, więc odmówiono dostępu.
proxy-upstream-down = Aplikacja { $app } jest teraz nieosiągalna.
proxy-upstream-busy = Aplikacja { $app } obsługuje teraz zbyt wiele żądań.
proxy-upstream-slow = Aplikacja { $app } odpowiadała zbyt długo. Nie wiadomo, czy Twoje żądanie zostało wykonane.

## Error pages, and errors that any form can have.

error-invalid-credentials = Nieprawidłowe dane logowania.
error-wait = Zbyt wiele prób. Odczekaj { $duration }.
error-not-signed-in = Nie zalogowano.
error-invalid-token = Token jest nieprawidłowy lub wygasł.
error-proof-required = Potwierdź, że to Ty, i spróbuj ponownie.
error-rate-limited = Zbyt wiele prób. Spróbuj ponownie za { $seconds } s.
error-store-full = Magazyn sesji jest pełny. Niczego nie zmieniono.
error-quota = Twoje sesje zajmują całą pamięć dozwoloną dla jednego adresu IP lub konta. Niczego nie zmieniono. Zapisuj mniej danych lub wyloguj się tam, gdzie sesja nie jest Ci już potrzebna.
error-cut-off = Ten serwer utracił połączenie z pozostałymi serwerami. Do czasu jego przywrócenia nie można się zalogować, wylogować ani wprowadzać zmian.
error-outcome-unknown = Nie wiadomo, czy to zostało wykonane. Sprawdź, zanim spróbujesz ponownie.
error-starting = Ten serwer się uruchamia: { $reason }.
error-internal = Błąd wewnętrzny. Zgłoś { $id } operatorowi tego serwera.

error-page-to-start = Przejdź do strony głównej
error-page-sign-in = Zaloguj się
error-page-retry-in = Spróbuj ponownie za { $duration }.
error-page-retry-soon = Spróbuj ponownie za chwilę.
error-link-title = Ten link nie działa
error-link-explanation = Został już użyty lub wygasł.
error-link-advice = Poproś osobę, która go wysłała, o nowy.

error-400-title = Nieprawidłowe żądanie
error-400-explanation = Żądanie ma nieprawidłowy format.
error-400-advice = Wróć i spróbuj ponownie. Jeśli to nie pomoże, usuń pliki cookie tej witryny.
error-401-title = Zaloguj się
error-401-explanation = Ta strona jest dla osób zalogowanych.
error-403-title = Brak uprawnień
error-403-explanation = Nie masz uprawnień, aby to zrobić.
error-403-advice = Jeśli trafiasz tu z linku w innej witrynie, zacznij od strony głównej witryny, w której teraz jesteś.
error-404-title = Nie znaleziono strony
error-404-explanation = Pod tym adresem nie ma strony. Być może została przeniesiona albo link został już użyty.
error-404-advice = Sprawdź, czy w adresie nie ma błędów.
error-405-title = Niedozwolona metoda
error-405-explanation = Ten adres nie obsługuje tej metody żądania.
error-413-title = Za duży rozmiar
error-413-explanation = Żądanie jest większe, niż dopuszcza ten serwer.
error-413-advice = Wyślij mniej danych.
error-415-title = Nieobsługiwany typ
error-415-explanation = Ta strona nie przyjmuje danych tego typu.
error-422-title = Nieprawidłowe dane
error-422-explanation = Jedna z wysłanych wartości jest niedozwolona.
error-422-advice = Wróć i zmień ją.
error-429-title = Zbyt wiele prób
error-429-explanation = Było zbyt wiele prób.
error-429-advice = Odczekaj chwilę i spróbuj ponownie.
error-431-title = Za dużo plików cookie
error-431-explanation = Twoja przeglądarka wysyła za dużo plików cookie.
error-431-advice = Usuń pliki cookie tej witryny i innych witryn w jej domenie.
error-503-title = Chwilowo niedostępne
error-503-explanation = Nie udało się tego teraz wykonać. Niczego nie zmieniono.
error-503-advice = Spróbuj ponownie później.
error-504-title = Nieznany wynik
error-504-explanation = Serwer odpowiadał zbyt długo. Nie wiadomo, czy Twoje żądanie zostało wykonane.
error-504-advice = Sprawdź, zanim spróbujesz ponownie.
error-4xx-title = Żądanie odrzucone
error-4xx-explanation = Serwer odrzucił to żądanie.
error-4xx-advice = Wróć i spróbuj czegoś innego.
error-5xx-title = Błąd serwera
error-5xx-explanation = Wystąpił błąd wewnętrzny. Jeśli będzie się powtarzać, powiadom operatora tej witryny.
error-5xx-advice = Możesz spróbować ponownie.

error-cross-site = To żądanie wysłano z innej witryny.
error-public-url = Tę stronę otwarto pod adresem, który nie pasuje do ustawienia public_url serwera. Wskazówka dla operatora: ustaw public_url na adres, który widzą użytkownicy.
error-no-page = Pod tym adresem nie ma strony.
error-redirect = Adres przekierowania jest nieprawidłowy.
error-not-done = Nie wykonano: { $reason }
error-not-found = { $kind ->
    [app] Nie znaleziono aplikacji.
    [connected-account] Nie znaleziono połączonego konta.
    [factor] Nie znaleziono składnika uwierzytelniania.
    [invitation] Nie znaleziono zaproszenia.
    [link] Nie znaleziono linku.
    [provider] Nie znaleziono dostawcy.
    [session] Nie znaleziono sesji.
    [token] Nie znaleziono tokenu.
    [user] Nie znaleziono użytkownika.
   *[other] Nie znaleziono: { $name }.
}
error-outdated-form-title = Zalogowano na inne konto
error-outdated-form-text = Teraz zalogowano jako { $email }. Użyta strona została otwarta wcześniej, więc nic nie zmieniono.
error-form-not-continued = Nie można kontynuować tego formularza.

## Why something was not done. The JSON API and the command line show these too, in English.

refusal-fields-missing = Wypełnij wszystkie pola.
refusal-done-already = To zostało już zrobione albo Twoje konto właśnie się zmieniło. Sprawdź i spróbuj ponownie.
refusal-account-changed = To konto zostało właśnie zmienione. Spróbuj ponownie.
refusal-account-cookie = Potrzebny jest też plik cookie konta, zapisywany podczas logowania. Zaloguj się ponownie, aby go otrzymać.
refusal-signup-needs-link = Aby się tu zarejestrować, najpierw poproś o link wysyłany e-mailem.
refusal-email-taken = Istnieje już konto z tym adresem e-mail.
refusal-email-unchanged = To już jest Twój adres e-mail.
refusal-email-change-needs-proof = Najpierw dodaj i potwierdź klucz dostępu lub aplikację albo ustaw nowe hasło przez link z e-maila.
refusal-only-admin = Tylko Ty masz rolę administratora. Najpierw nadaj ją komuś innemu.
refusal-login-unknown = Żadne konto nie ma tej nazwy użytkownika, a adres e-mail musi zawierać jeden znak @.
refusal-first-name-missing = Wpisz swoje imię.
refusal-name-too-long = Nazwa jest za długa. Maksymalna liczba znaków: { $count }.
refusal-name-control = Nazwa nie może zawierać znaków sterujących.
refusal-username-missing = Wybierz nazwę użytkownika.
refusal-username-characters = Nazwa użytkownika może zawierać tylko litery od a do z (bez polskich znaków), cyfry, kropki, - i _.
refusal-username-first-sign = Nazwa użytkownika nie może zaczynać się od kropki ani znaku -.
refusal-username-first-letter = Nazwa użytkownika musi zaczynać się od litery.
refusal-username-signs = Kropki, - i _ mogą występować tylko pojedynczo między literami lub cyframi.
refusal-username-taken = Ta nazwa użytkownika jest zajęta lub należała do innej osoby. Wybierz inną.
refusal-username-too-long = Nazwa użytkownika jest za długa. Maksymalna liczba znaków: { $count }.
refusal-attribute-fixed = Może to zmienić tylko administrator.
refusal-attribute-too-long = Maksymalna liczba znaków w polu „{ $label }”: { $count }.
refusal-attribute-number = Pole „{ $label }” musi zawierać liczbę, na przykład 5 lub 2.5.
refusal-attribute-boolean = Pole „{ $label }” musi mieć wartość tak lub nie.
refusal-attribute-list = Pole „{ $label }” musi zawierać listę elementów rozdzielonych przecinkami.
refusal-attribute-json = Pole „{ $label }” musi zawierać poprawny JSON.
refusal-attribute-control = Pole „{ $label }” nie może zawierać podziałów wiersza ani znaków sterujących.
refusal-password-too-short = Hasło jest za krótkie. Minimalna liczba znaków: { $count }.
refusal-password-too-long = Hasło jest za długie. Maksymalna liczba bajtów: { $count }.
refusal-password-trivial = Hasło nie może być jednym powtórzonym znakiem ani prostą sekwencją.
refusal-password-common = To hasło jest zbyt popularne: atakujący próbują go w pierwszej kolejności.
refusal-password-known-words = Hasło nie może składać się z Twojego adresu e-mail ani nazwy tej witryny.
refusal-password-site-name = To hasło zbyt łatwo odgadnąć: to niewiele więcej niż nazwa tej witryny.
refusal-password-wrong = Obecne hasło jest nieprawidłowe.
refusal-password-unchanged = Nowe hasło musi różnić się od obecnego.
refusal-password-changed = Hasło zostało właśnie zmienione. Spróbuj ponownie.
refusal-tokens-full = Łączny limit tokenów, kluczy aplikacji i linków dla gości na koncie wynosi { $count }. Najpierw unieważnij jeden z nich.
refusal-token-name = Nadaj mu nazwę, aby później go rozpoznać.
refusal-logo = Wybierz plik SVG, PNG, WebP lub JPEG o rozmiarze najwyżej { $size } KiB.
refusal-settings-too-large = Ustawienia byłyby za duże. Mogą zajmować { $settings } MiB, a wszystkie logo łącznie { $logos } MiB.
refusal-settings-changed-again = Nie można tego cofnąć, bo ustawienie { $key } zostało ponownie zmienione. Najpierw cofnij późniejszą zmianę.
refusal-settings-changed-meanwhile = Ustawienie { $key } zostało w międzyczasie zmienione na { $value }. Niczego nie zapisano; zapisz ponownie, aby zastąpić tę wartość.
refusal-settings-secret-again = Inny serwer wymaga ponownego podania sekretu. Wpisz także { $key }.
refusal-settings-logo-unknown = { $key } nie wskazuje żadnego przesłanego logo. Zamiast tego prześlij plik.
refusal-settings-sign-in-again = Zmianę może potwierdzić tylko administrator, który zalogował się po jej wprowadzeniu.
refusal-settings-on-trial = Wcześniejsza zmiana ustawień czeka na potwierdzenie, a po tej zmianie nie dałoby się jej cofnąć. Najpierw ją potwierdź lub cofnij.
refusal-settings-for-operators = Ustawienia dziennika audytu można zmienić tylko poleceniem lub w pliku konfiguracyjnym.
refusal-settings-locked = Ustawienia są zablokowane (settings.locked). Można je zmieniać tylko poleceniami i w plikach konfiguracyjnych.
refusal-settings-opens = Ta zmiana dałaby dostęp większej liczbie osób, więc niczego nie zapisano.
refusal-settings-empty-file = Plik konfiguracyjny nie zawiera żadnego ustawienia dla całego klastra, więc usunąłby je wszystkie.
refusal-rule-no-client = { $target } nie wskazuje aplikacji korzystającej z OpenID Connect, więc taka reguła niczego by nie chroniła. Dla aplikacji za serwerem proxy podaj jej host.
refusal-check-url = To nie jest ani adres URL, ani nazwa aplikacji z adresem URL lub adresem zwrotnym.
refusal-app-name-taken = Aplikacja o tej nazwie już istnieje.
refusal-app-no-host = Reguły dostępu dotyczą hosta aplikacji. Najpierw wpisz jej adres.
refusal-app-secrets = { $count ->
    [0] Ta aplikacja nie ma sekretu.
    [1] Ta aplikacja nie ma wcześniejszego sekretu do unieważnienia.
    [one] Ta aplikacja nie ma wcześniejszego sekretu do unieważnienia.
    [few] Ta aplikacja ma już dwa ważne sekrety. Najpierw unieważnij wcześniejszy.
    [many] Ta aplikacja ma już dwa ważne sekrety. Najpierw unieważnij wcześniejszy.
   *[other] Ta aplikacja ma już dwa ważne sekrety. Najpierw unieważnij wcześniejszy.
}
refusal-group-members = { $count ->
    [one] W grupie jest jeszcze jedna osoba. Najpierw usuń ją z grupy.
    [few] W grupie są jeszcze { $count } osoby. Najpierw usuń je z grupy.
    [many] W grupie jest jeszcze { $count } osób. Najpierw usuń je z grupy.
   *[other] W grupie jest jeszcze { $count } osoby. Najpierw usuń je z grupy.
}
refusal-group-in-rule = Reguła dla { $target } wskazuje tę grupę. Najpierw zmień tę regułę.
refusal-group-last = To ostatnia grupa, która może otwierać { $target }. Bez niej mogłaby to robić każda zatwierdzona osoba. Zamiast tego zmień lub usuń regułę.
refusal-token-scope-unknown = Dostępne zakresy to profile, sessions, admin, settings i activity.
refusal-token-scope-missing = Wybierz co najmniej jeden zakres.
refusal-token-scope-role = Token z zakresem { $scope } wymaga roli, której to konto nie ma.
refusal-key-target = Wpisz adres jednej aplikacji, na przykład photos.example.com lub files.example.com/dav.
refusal-key-targets = Podaj najwyżej { $count } części, wszystkie z tej samej aplikacji.
refusal-target-character = Ścieżka zawiera { $character }, co aplikacje odczytują na różne sposoby. Zmień nazwę strony lub podaj folder nadrzędny.
refusal-target-ending = Nazwa „{ $name }” kończy się kropką lub spacją, którą niektóre aplikacje pomijają. Zmień ją lub podaj folder nadrzędny.
refusal-key-not-accepted = { $own ->
    [true] Ta aplikacja nie przyjmuje kluczy aplikacji. Sprawdź adres lub poproś administratora, aby na nie zezwolił.
   *[false] Żadna reguła dostępu dla tego celu nie ma keys = true.
}
refusal-key-no-access = To konto nie ma dostępu do tego adresu.
refusal-key-needs-recent-proof = Ten adres wymaga od wszystkich niedawnego zalogowania, więc nie można go otworzyć kluczem aplikacji ani linkiem dla gości.
refusal-key-needs-factor = { $own ->
    [true] Ta aplikacja wymaga klucza dostępu lub kodu. Otwórz ją raz w tej przeglądarce, a potem spróbuj ponownie.
   *[false] Reguła dostępu ma factor = 2, ale to konto nie ma drugiego składnika.
}
refusal-guest-link-not-accepted = { $own ->
    [true] Ta strona nie przyjmuje linków dla gości. Sprawdź adres lub poproś administratora, aby na nie zezwolił.
   *[false] W regule dostępu dla tego adresu URL brakuje passes = true.
}
refusal-guest-link-destination = { $own ->
    [true] Linki dla gości nie mogą prowadzić pod ten adres. Sprawdź go lub zapytaj administratora.
   *[false] Nie wolno kierować przeglądarek pod ten adres URL. Musi on używać https, a web.redirect_domains musi zawierać jego host i port.
}
refusal-guest-link-url = Wpisz pełny adres strony, na przykład https://photos.example.com/2026.
refusal-target-query = Ten adres URL otworzyłby także inne strony, a nie tylko tę. Jeśli tego chcesz, usuń wszystko, począwszy od znaku ? lub #.
refusal-guest-link-also = Zacznij każdą część od ukośnika, na przykład /assets.
refusal-guest-link-methods = Podaj metody HTTP, na przykład POST i PUT.
refusal-guest-link-lifetime = Link dla gości może być ważny najwyżej { $count } dni.
refusal-guest-link-uses = Wpisz liczbę użyć od 1 do { $count }.
refusal-token-lifetime = Token może być ważny najwyżej { $count } dni albo do unieważnienia.
refusal-provider-unverified = Nie udało się zweryfikować odpowiedzi od { $label }. Spróbuj ponownie.
refusal-provider-domain = Mogą się tu logować tylko konta { $label } z domeny { $domains }.
refusal-provider-address = { $label } nie potwierdza Twojego adresu e-mail, a logować się tu można tylko adresami z domeny { $domains }. Potwierdź go w { $label } lub zapytaj administratora.
refusal-provider-algorithm = { $label } podpisuje odpowiedzi w sposób, którego ta witryna nie potrafi sprawdzić. Powiadom administratora.
refusal-confirm-otherwise = Potwierdź to hasłem, kodem lub kluczem dostępu.
refusal-provider-cancelled = Logowanie przez { $label } zostało anulowane.
refusal-provider-failed = Nie udało się zalogować przez { $label }. Spróbuj ponownie.
refusal-provider-not-connected = To konto { $label } nie jest połączone z Twoim kontem tutaj.
refusal-provider-not-asked = Usługa { $label } nie poprosiła Cię o ponowne zalogowanie. Wyloguj się z niej.
refusal-provider-expired = To logowanie wygasło albo rozpoczęto je w innej przeglądarce lub innym oknie. Zacznij od nowa.
refusal-provider-use-mail = Wróć i zamiast tego poproś nas o wysłanie e-maila.
refusal-provider-use-command = Na serwerze polecenie `sojourn user link { $email }` wyświetla link do ustawienia hasła.
refusal-provider-ask-admin = Poproś administratora o link do ustawienia hasła i potwierdź tym hasłem, że to Ty.
refusal-provider-no-time = { $label } nie podaje czasu Twojego logowania, więc nie może potwierdzić, że to Ty. { $help }
refusal-provider-other-user = To łączenie kont rozpoczął inny użytkownik. Zacznij od nowa.
refusal-provider-only-way = To konto jest Twoją jedyną metodą logowania. Najpierw ustaw hasło lub dodaj klucz dostępu.
refusal-invited-needs-link = Masz zaproszenie. Otwórz zawarty w nim link, aby utworzyć konto.
refusal-invited-other-address = Konto { $label } { $account } nie ma adresu e-mail z zaproszenia. Zmień tam konto lub ustaw hasło tutaj.
refusal-provider-taken = Inny użytkownik połączył już to konto.
refusal-providers-full = Masz za dużo połączonych kont. Najpierw usuń jedno z nich.
refusal-directory-account = Tym kontem zarządza katalog Twojej organizacji. Tylko tam można zmienić jego hasło, imię, nazwisko i adres e-mail lub je usunąć.
refusal-admins-only = Ta strona jest dla administratorów.
refusal-role-lacks-permission = Twoja rola na to nie pozwala. Poproś administratora.
refusal-account-has-role = Konto, które ma rolę, mogą zmieniać tylko administratorzy.
refusal-recovery-needs-mail = Nie skonfigurowano serwera poczty, więc nie można wysłać linku e-mailem. Poproś administratora o przekazanie linku.
refusal-expiry-malformed = Wpisz datę w formacie 2030-01-31.
refusal-expiry-past = Ta data już minęła. Wybierz późniejszą lub wyłącz konto.
refusal-expiry-admin = Konto administratora nie może wygasnąć.
refusal-admin-exists = Administrator już istnieje.
refusal-admin-has-factor = To konto ma drugi składnik, o który ta strona nie pyta; rolę administratora nada mu polecenie `sojourn user admin`.
refusal-user-ambiguous = To identyfikator jednego konta i zarazem adres innego.
refusal-approve-disabled = Konto jest wyłączone. Najpierw je włącz.
refusal-decline-approved = Konto jest już zatwierdzone. Zamiast tego je wyłącz.
refusal-own-account = Nie możesz tego zrobić z własnym kontem; poproś innego administratora.
refusal-invited-exists = istnieje już konto z tym adresem
refusal-account-disabled = to konto jest wyłączone; najpierw je włącz
refusal-groups-full = użytkownik może należeć najwyżej do { $count } grup
refusal-group-name = nazwa grupy ma od 1 do { $count } znaków ASCII i nie zawiera przecinka
refusal-group-spelling = nazwa grupy zawiera tylko znaki ASCII; dla grupy LDAP wpisz { $name }

refusal-email-too-long = Adres e-mail jest za długi.
refusal-email-characters = Adres e-mail może zawierać tylko podstawowe litery, cyfry i znaki.
refusal-email-at = Adres e-mail musi zawierać jeden znak @.
refusal-email-local-part = Część adresu e-mail przed znakiem @ jest nieprawidłowa.
refusal-email-domain = Część adresu e-mail po znaku @ jest nieprawidłowa.
refusal-mail-off = Ta witryna nie wysyła e-maili. Poproś administratora o link.
refusal-signup-by-invitation = Rejestracja jest możliwa tylko na zaproszenie.
refusal-signup-closed = Rejestracja jest zamknięta.
refusal-email-verified = Twój adres e-mail jest już potwierdzony.
refusal-link-other-account = Ten link dotyczy innego konta. Najpierw wyloguj się i zaloguj na tamto konto.

refusal-app-code-missing = Wpisz kod z aplikacji uwierzytelniającej lub kod odzyskiwania.
refusal-code-missing = Wpisz kod.
refusal-password-missing = Wpisz hasło.
refusal-factor-missing = Użyj klucza dostępu, kodu z aplikacji uwierzytelniającej lub kodu odzyskiwania.
refusal-factors-full = Łączny limit kluczy dostępu i aplikacji na koncie wynosi { $count }. Najpierw usuń jedną z tych metod.
refusal-passkey-known = Ten klucz dostępu jest już zarejestrowany.
refusal-passkey-only-way = Ten klucz dostępu jest Twoją jedyną metodą logowania. Najpierw dodaj inny klucz dostępu lub ustaw hasło.
refusal-factor-needed = Potrzebujesz tu drugiego sposobu potwierdzania tożsamości. Najpierw dodaj inny, a potem usuń ten.
refusal-app-code-wrong = Ten kod się nie zgadza. Wpisz kod widoczny teraz w aplikacji.
refusal-recovery-codes-alone = Kody odzyskiwania zastępują utracony telefon. Najpierw dodaj i potwierdź aplikację uwierzytelniającą lub klucz dostępu.
refusal-factor-added-already = To zostało już dodane. Kody odzyskiwania są pokazywane tylko raz: jeśli nie masz ich zapisanych, utwórz nowe.
refusal-passkey-unusable = Nie można użyć tego klucza dostępu: { $reason }.
refusal-passkey-unconfirmed = Ten klucz dostępu nie jest potwierdzony.
refusal-code-not-pending = Ten kod nie pasuje do ostatnio dodanej metody. Jeśli nie została dodana przez Ciebie, ktoś inny zna Twoje hasło: zmień je.
refusal-passkey-not-pending = Ten klucz dostępu nie czeka na potwierdzenie. Jeśli żaden inny nie został dodany przez Ciebie, ktoś inny zna Twoje hasło: zmień je.
refusal-second-step-impossible = Najpierw dodaj i potwierdź klucz dostępu lub aplikację uwierzytelniającą.
refusal-second-step-by-app = Najpierw usuń aplikację uwierzytelniającą.
refusal-second-step-by-policy = Potrzebujesz tu drugiego sposobu potwierdzania tożsamości.

## The demo pages.

demo-title = Piwo kraftowe
demo-first-admin = Ten serwer nie ma jeszcze administratora. Aby nim zostać, otwórz link, który serwer wyświetlił przy uruchomieniu. Aby dostać nowy link, uruchom { $command }
demo-first-admin-command = sojourn user link you@example.com
demo-mat-title = { $count ->
    [one] { $count } piwo na podkładce
    [few] { $count } piwa na podkładce
    [many] { $count } piw na podkładce
   *[other] { $count } piwa na podkładce
}
demo-mat-ring = PIWO KRAFTOWE · SESJA PO SESJI · PIWO KRAFTOWE · SESJA PO SESJI ·
demo-in-glass = W Twojej szklance: { $beer }
demo-no-beer = W tej sesji nie było jeszcze piwa.
demo-pour = Nalej kolejne
demo-counts = Twoja sesja liczy każde piwo, niezależnie od tego, który węzeł odpowiada.
demo-your-session = Twoja sesja
demo-signed-in = Zalogowana osoba
demo-nobody = Nikt
demo-beers = Obejrzane piwa
demo-beers-unit = w tej sesji
demo-session = Sesja
demo-node = Węzeł, który odpowiedział
demo-no-session = Jeszcze brak
demo-no-session-hint = Przeglądanie stron nie tworzy sesji. Zaczyna się ona od pierwszego piwa lub od zalogowania.
demo-sign-in = Zaloguj się
demo-sign-up = Zarejestruj się
demo-to-home = Do Twojej strony głównej

## Dates and durations. Times are in UTC; a script shows them in the reader's zone.

time-date = { $day } { time-month } { $year }
time-date-and-time = { $day } { time-month-short } { $year }, { $hour }:{ $minute } UTC
time-month = { $month ->
    [1] stycznia
    [2] lutego
    [3] marca
    [4] kwietnia
    [5] maja
    [6] czerwca
    [7] lipca
    [8] sierpnia
    [9] września
    [10] października
    [11] listopada
   *[12] grudnia
}
time-month-short = { $month ->
    [1] sty
    [2] lut
    [3] mar
    [4] kwi
    [5] maj
    [6] cze
    [7] lip
    [8] sie
    [9] wrz
    [10] paź
    [11] lis
   *[12] gru
}
time-now = teraz
time-never = nigdy
time-in = za { $duration }
time-two-units = { $larger } i { $smaller }
time-days = { $count ->
    [one] { $count } dzień
    [few] { $count } dni
    [many] { $count } dni
   *[other] { $count } dnia
}
time-hours = { $count ->
    [one] { $count } godzinę
    [few] { $count } godziny
    [many] { $count } godzin
   *[other] { $count } godziny
}
time-minutes = { $count ->
    [one] { $count } minutę
    [few] { $count } minuty
    [many] { $count } minut
   *[other] { $count } minuty
}
time-seconds = { $count ->
    [one] { $count } sekundę
    [few] { $count } sekundy
    [many] { $count } sekund
   *[other] { $count } sekundy
}

## Mails. Their texts contain no tags.

mail-link-lifetime = Link działa tylko raz i jest ważny przez { $lifetime }.
mail-link-address = Jeśli przycisk nie działa, skopiuj ten adres do przeglądarki:
mail-code-lead = { $for_factor ->
    [true] Możesz też wpisać ten kod na stronie „Bezpieczeństwo” swojego konta, w przeglądarce, w której dodano tę metodę:
   *[false] Możesz też wpisać ten kod na stronie, która o niego prosi:
}
mail-code-line = Kod: { $code }
mail-code-note = Kod działa przez dziesięć minut i tylko na wskazanej stronie. Nikomu go nie podawaj.
mail-help = Pomoc: { $contact }

mail-test-subject = Testowy e-mail z { $name }
mail-test-lead = Ten test wysłano na Twoją prośbę. Wiadomość dotarła, więc { $name } może wysyłać e-maile z wpisanymi przez Ciebie ustawieniami.
mail-test-button = Otwórz { $name }

mail-sign-up-subject = Utwórz konto w { $name }
mail-sign-up-lead = Aby utworzyć konto w { $name }, otwórz ten link:
mail-sign-up-button = Utwórz konto
mail-sign-up-note = Jeśli prośba o konto nie pochodzi od Ciebie, zignoruj tę wiadomość. Konto nie zostanie utworzone.

mail-address-taken-subject = Masz już konto w { $name }
mail-address-taken-event = Ktoś chciał użyć tego adresu e-mail dla konta w { $name }. Konto z tym adresem już istnieje i niczego nie zmieniono.
mail-address-taken-lead = Jeśli to Ty, zaloguj się tutaj:
mail-address-taken-button = Zaloguj się
mail-address-taken-note = Jeśli nie pamiętasz hasła, możesz tam wybrać nowe. Jeśli to nie Ty, zignoruj tę wiadomość.

mail-verify-email-subject = Potwierdź swój adres e-mail w { $name }
mail-verify-email-lead = Aby potwierdzić, że to Twój adres e-mail, otwórz ten link w przeglądarce, w której masz aktywną sesję w { $name }:
mail-verify-email-button = Potwierdź adres
mail-verify-email-effect = Jeśli właśnie zmieniasz coś na koncie, potwierdzasz w ten sposób także, że to Ty.
mail-verify-email-note = Jeśli ta prośba nie pochodzi od Ciebie, nie otwieraj linku. Jeśli masz konto w { $name }, ktoś może korzystać z przeglądarki zalogowanej na Twoje konto: wyloguj się w niej.

mail-recover-subject = Wybierz nowe hasło do { $name }
mail-recover-lead = Aby wybrać nowe hasło do swojego konta w { $name }, otwórz ten link:
mail-recover-button = Wybierz nowe hasło
mail-recover-effect = Ustawienie nowego hasła wyloguje Cię wszędzie. Usunie też Twoje klucze dostępu i aplikację uwierzytelniającą, z wyjątkiem klucza lub aplikacji, których użyjesz do potwierdzenia. W niektórych aplikacjach Twoja sesja może jednak pozostać aktywna.
mail-recover-note = Jeśli ta prośba nie pochodzi od Ciebie, zignoruj tę wiadomość. Twoje hasło się nie zmieni.
mail-recover-at-provider = Twoje konto nie ma hasła, ponieważ logujesz się przez konto w innej usłudze. Jeśli nie możesz już z niego korzystać, skontaktuj się z pomocą techniczną. Zaloguj się tutaj:
mail-recover-in-directory = Hasło można zmienić tylko w katalogu Twojej organizacji. Zmień je tam lub skontaktuj się z pomocą techniczną. Następnie zaloguj się tutaj:

mail-no-account-subject = Brak konta w { $name }
mail-no-account-event = Ktoś poprosił o nowe hasło w { $name }, ale żadne aktywne konto nie ma tego adresu e-mail.
mail-no-account-lead = Jeśli to Ty, być może Twoje konto jest zarejestrowane na inny adres. Spróbuj ponownie z tamtym adresem:
mail-no-account-button = Spróbuj z innym adresem
mail-no-account-note = Jeśli to nie Ty, zignoruj tę wiadomość.

mail-invite-subject = Twoje zaproszenie do { $name }
mail-invite-lead = Administrator witryny { $name } zaprasza Cię do utworzenia tam konta. Otwórz ten link:
mail-invited-lead = Masz zaproszenie do { $name }, ale nie masz jeszcze konta. Aby je utworzyć, otwórz link z zaproszenia. Jeśli nie możesz go znaleźć, poproś administratora o nowe. Potem zaloguj się tutaj:
mail-invite-button = Przyjmij zaproszenie
mail-invite-note = Jeśli nie znasz { $name }, zignoruj tę wiadomość.

mail-allow-email-subject = Zezwól na nowy adres e-mail w { $name }
mail-allow-email-event = Osoba zalogowana na Twoje konto w { $name } chce zmienić jego adres e-mail.
mail-allow-email-lead = Jeśli to Ty, otwórz ten link w tej samej przeglądarce:
mail-allow-email-note = Jeśli to nie Ty, ktoś inny zna Twoje hasło: zmień je natychmiast i nikomu nie przekazuj tego linku.

mail-change-email-subject = Potwierdź nowy adres e-mail w { $name }
mail-change-email-lead = Aby używać tego adresu e-mail dla swojego konta w { $name }, otwórz ten link w przeglądarce, w której masz aktywną sesję:
mail-change-email-button = Potwierdź nowy adres
mail-change-email-effect = Dopóki go nie potwierdzisz, obowiązuje Twój stary adres.
mail-change-email-note = Jeśli nie masz konta w { $name }, zignoruj tę wiadomość.

mail-email-changed-subject = Twój adres e-mail w { $name } został zmieniony
mail-email-changed-event = Adres e-mail Twojego konta w { $name } został zmieniony. Tę wiadomość wysyłamy na stary i nowy adres.
mail-email-changed-lead = Jeśli to Ty, nie musisz nic robić. Swoje konto znajdziesz tutaj:
mail-email-changed-button = Otwórz moje konto
mail-email-changed-note = Jeśli to nie Ty, ktoś inny ma dostęp do Twojego konta. Natychmiast skontaktuj się z administratorami witryny { $name }.

mail-new-device-subject = Nowe logowanie na Twoje konto w { $name }
mail-new-device-event = Ktoś zalogował się na Twoje konto w { $name } z nowej przeglądarki lub nowego urządzenia.
mail-new-device-lead = Jeśli to Ty, nie musisz nic robić. Jeśli nie, zakończ tę sesję tutaj i zmień hasło:
mail-new-device-button = Sprawdź moje sesje

mail-new-factor = { $is_passkey ->
    [true] Do Twojego konta w { $name } dodano klucz dostępu.
   *[false] Do Twojego konta w { $name } dodano aplikację uwierzytelniającą.
}
mail-new-factor-on-device = { $is_passkey ->
    [true] Do Twojego konta w { $name } dodano klucz dostępu z przeglądarki { $browser } w systemie { $system }.
   *[false] Do Twojego konta w { $name } dodano aplikację uwierzytelniającą z przeglądarki { $browser } w systemie { $system }.
}

mail-factor-added-subject = Nowa metoda logowania do { $name }
mail-factor-added-event = Do Twojego konta w { $name } dodano aplikację uwierzytelniającą, klucz dostępu lub konto u innego dostawcy.
mail-provider-connected = Z Twoim kontem w { $name } połączono konto zewnętrzne. Można się nim teraz logować.
mail-factor-added-lead = Jeśli to nie Ty, usuń tę metodę tutaj i zmień hasło:
mail-factor-added-button = Sprawdź moje konto

mail-new-codes-subject = Nowe kody odzyskiwania do { $name }
mail-new-codes-event = Dla Twojego konta w { $name } utworzono nowe kody odzyskiwania. Wcześniejsze kody już nie działają.

mail-factor-removed-subject = Usunięto metodę logowania do { $name }
mail-factor-removed-event = Z Twojego konta w { $name } usunięto aplikację uwierzytelniającą, klucz dostępu lub konto u innego dostawcy albo wyłączono weryfikację dwuetapową.
mail-factor-removed-lead = Jeśli ta zmiana nie została wprowadzona przez Ciebie ani przez administratora na Twoją prośbę, zmień hasło tutaj:
mail-factor-removed-button = Sprawdź moje konto

mail-removed-passkeys = Klucze dostępu usunięte z Twojego konta: { $count }
mail-removed-app = Z Twojego konta usunięto aplikację uwierzytelniającą.
mail-removed-codes = Twoje kody odzyskiwania zostały usunięte i już nie działają.
mail-removed-providers = Konta zewnętrzne odłączone od Twojego konta: { $count }
mail-removed-tokens = Twoje tokeny, klucze aplikacji i linki dla gości zostały unieważnione.
mail-second-step-off = Weryfikacja dwuetapowa została wyłączona.
mail-second-step-off-subject = Weryfikacja dwuetapowa w { $name } została wyłączona

mail-confirm-factor-subject = Potwierdź nowy klucz dostępu lub nową aplikację w { $name }
mail-confirm-known-factor-subject = { $is_passkey ->
    [true] Potwierdź nowy klucz dostępu w { $name }
   *[false] Potwierdź nową aplikację uwierzytelniającą w { $name }
}
mail-confirm-factor-event = Do Twojego konta w { $name } dodano aplikację uwierzytelniającą lub klucz dostępu.
mail-confirm-factor-lead = Dopiero gdy potwierdzisz tę metodę, będzie się liczyć jako drugi składnik i pozostanie po zmianie hasła:
mail-confirm-factor-button = Potwierdź
mail-confirm-factor-note = Jeśli nic nie zostało dodane przez Ciebie, nie otwieraj linku. Ktoś inny zna Twoje hasło: natychmiast je zmień.

mail-password-changed-subject = Twoje hasło w { $name } zostało zmienione
mail-password-changed-event = Hasło do Twojego konta w { $name } zostało zmienione.
mail-password-changed-lead = Jeśli to nie Ty, natychmiast wybierz nowe tutaj:
mail-password-changed-button = Wybierz nowe hasło

mail-recovery-code-used-subject = Użyto kodu odzyskiwania w { $name }
mail-recovery-code-used-event = Ktoś zalogował się na Twoje konto w { $name } jednym z Twoich kodów odzyskiwania. Każdy kod działa tylko raz.
mail-recovery-code-used-lead = Jeśli to nie Ty, zmień hasło i utwórz nowe kody tutaj:
mail-recovery-code-used-button = Sprawdź moje konto

mail-approved-subject = Twoje konto w { $name } zostało zatwierdzone
mail-approved-lead = Administrator zatwierdził Twoje konto w { $name }. Możesz już z niego korzystać:
mail-approved-button = Dalej

mail-token-added-subject = Nowy token dla Twojego konta w { $name }
mail-token-added-event = Dla Twojego konta w { $name } utworzono token, klucz aplikacji lub link dla gości. Daje on programowi lub gościowi dostęp bez Twojego hasła.
mail-token-added-lead = Jeśli to nie Ty, unieważnij go tutaj i zmień hasło:
mail-token-added-button = Sprawdź moje tokeny

mail-welcome-subject = Twoje zaproszenie do { $name }
mail-welcome-lead = Administrator witryny { $name } utworzył dla Ciebie konto. Aby wybrać hasło, otwórz ten link:
mail-welcome-button = Wybierz hasło
mail-welcome-note = Jeśli nie znasz { $name }, zignoruj tę wiadomość.

mail-people-wait-subject = Nowe osoby czekają na zatwierdzenie w { $name }
mail-people-wait-lead = W { $name } zarejestrowały się nowe osoby. Dopóki nie zostaną zatwierdzone, nie otworzą żadnej aplikacji. Zatwierdź je lub odrzuć tutaj:
mail-people-wait-button = Zobacz, kto czeka
mail-people-wait-note = Dostajesz tę wiadomość, bo masz rolę administratora. Wysyłamy ją najwyżej raz dziennie.

mail-moved-subject = Twoje konto w { $name } jest gotowe
mail-moved-lead = Administrator przeniósł Twoje konto do { $name }. Zaloguj się tym adresem e-mail i dotychczasowym hasłem:
mail-moved-button = Zaloguj się
mail-moved-note = Jeśli nie pamiętasz hasła, możesz tam wybrać nowe.

## The device flow: people sign in to a command line or a television by typing its code here.

device-flow-title = Zaloguj się na innym urządzeniu
device-flow-lead = Wpisz kod, który wyświetla program lub urządzenie.
device-flow-wrong-code = Ten kod jest nieprawidłowy, wygasł lub został już użyty. Sprawdź go lub zacznij od nowa na urządzeniu.
device-flow-heading = Zalogować się do aplikacji { $app } na innym urządzeniu?
device-flow-host = Aplikacja { $app } będzie mogła korzystać z <strong>{ $host }</strong> w Twoim imieniu.
device-flow-address = Żądanie pochodzi z adresu IP <strong>{ $address }</strong>.
device-flow-other-address = Twoja przeglądarka ma inny adres IP: { $address }. Urządzenie może znajdować się w innym miejscu.
device-flow-warning = <strong>Zezwól tylko wtedy, gdy to logowanie zostało przed chwilą rozpoczęte przez Ciebie.</strong> Jeśli ktoś wysłał Ci ten kod, uzyska dostęp w Twoim imieniu.
device-flow-outside-network = Z aplikacji { $app } nie można korzystać w sieci tego urządzenia.
device-flow-cancel = Anuluj to logowanie
device-flow-allowed-title = Zezwolono na logowanie
device-flow-allowed-text = Możesz zamknąć tę stronę i wrócić do aplikacji { $app }.
device-flow-denied-title = Odmówiono logowania
device-flow-denied-text = To żądanie nie daje aplikacji { $app } dostępu. Możesz zamknąć tę stronę.

## AI agents: programs such as Claude or Cursor that use a service in a person's name.

agent-consent-title = Zezwól agentowi AI
agent-consent-heading = Zezwolić agentowi AI na korzystanie z { $service }?
agent-consent-lead = Agent będzie tam działać w Twoim imieniu. Zalogowano jako <strong>{ $email }</strong>.
agent-consent-service = Usługa
agent-consent-service-hint = Obejmuje to także adresy podrzędne.
agent-consent-destination = Dostęp otrzyma
agent-on-device = Program na tym urządzeniu
agent-consent-name = Agent przedstawia się jako
agent-consent-name-hint = Nikt nie sprawdził tej nazwy.
agent-unnamed = Agent bez nazwy
agent-consent-device-warning = Tej nazwy może użyć każdy program na tym urządzeniu. Zezwól tylko wtedy, gdy agent przed chwilą dostał od Ciebie polecenie, aby się połączyć.
agent-consent-host-warning = Zezwól tylko wtedy, gdy agent w { $host } przed chwilą dostał od Ciebie polecenie, aby się połączyć.
agent-consent-duration = Agent zachowa dostęp po Twoim wylogowaniu. W każdej chwili możesz odebrać mu dostęp na stronie <apps>Połączone aplikacje</apps>.

agent-refused-title = Ten agent nie może się połączyć
agent-refused-request = Agent, który Cię tu skierował, wysłał żądanie, którego nie można przyjąć. Spróbuj połączyć go ponownie lub powiadom administratora.
agent-refused-callback = Agent chce, aby jego dane dostępowe wysłać pod adres { $callback }, co nie jest tu dozwolone. Jeśli ufasz temu agentowi, poproś administratora, aby na to zezwolił.
agent-refused-max-age = { $service } regularnie prosi o potwierdzenie tożsamości. Agent nie może tego zrobić, więc nie może korzystać z tej usługi.

agent-list-title = Agenci AI
agent-list-hint = Każdy z tych agentów może korzystać z jednej usługi w Twoim imieniu, także po Twoim wylogowaniu. Agenci sami wybrali swoje nazwy.
agent-list-service = Może korzystać z { $service }
agent-list-allowed-host = Zezwolenie z { $date } dla { $host }
agent-list-allowed-device = Zezwolenie z { $date } dla programu na Twoim urządzeniu
agent-revoke = Odbierz dostęp
agent-revoke-label = Odbierz agentowi { $name } dostęp do { $service }
agent-revoked = Agent nie ma już dostępu.

## Choosing a language.

language-label = Język
language-switch = Zmień język: { $language }
language-hint = W tym języku są strony i e-maile. Mogą go też używać aplikacje, do których się logujesz.
language-automatic = Taki jak w przeglądarce
language-save = Zapisz język
language-saved = Język został zapisany.
language-unknown = Ten język nie jest tu dostępny.
language-scope = Twój język
passkey-unnamed = Klucz dostępu
