### Italian. Machine-translated from en.ftl; no native speaker has reviewed it.
### To correct a text, edit it here and open a pull request, or replace it in your own cluster: docs/users/branding.md#replace-a-text.
### Address: “tu”. Terms: accedere (sign in), uscire (sign out), passkey, verifica in due passaggi (second step), app di autenticazione (authenticator app), codice di recupero (recovery code), token, chiave (key), link ospite (guest link), revocare (end), collegare (connect).

## What several pages share: the frame, fields and buttons.

common-password-hint = Almeno { $count } caratteri. Conta soprattutto la lunghezza: usa alcune parole che solo tu metteresti insieme.
common-or = { $first } o { $second }

common-skip = Vai al contenuto
common-menu-of = Menu di { $name }
common-menu-main = Principale
common-menu-home = Home
common-menu-apps = App
common-menu-account = Account
common-menu-admin = Amministrazione
common-menu-sign-out = Esci
common-privacy = Privacy
common-terms = Termini
common-maker = Sojourn
common-get-help = Assistenza
common-optional = facoltativo
common-show-password = Mostra la password
common-first-name = Nome
common-last-name = Cognome
common-username = Nome utente
common-username-hint = I servizi lo mostrano e puoi usarlo per accedere. Fino a 20 lettere, cifre, punti, - e _.
common-code = Codice
common-continue-with = Continua con { $provider }
common-copied = Copiato
common-copy = Copia
common-copy-all = Copia tutto
common-no-passkey = { $create ->
    [true] Non è stata aggiunta nessuna passkey. Riprova o usa un altro metodo.
   *[false] Non è stata usata nessuna passkey. Riprova o usa un altro metodo.
}
common-action = Azione
common-session = Sessione
common-session-expires = Scade tra
common-session-seconds = { $count ->
    [one] secondo
   *[other] secondi
}
common-session-time-left = Tempo rimasto
common-session-ends = { $fixed ->
    [true] La sessione termina tra { $duration }, anche se la usi.
   *[false] La sessione termina tra { $duration } se non la usi.
}
common-device = { $browser } su { $system }
common-device-unknown = Browser sconosciuto
common-session-times = Accesso effettuato il { $begun }. La sessione scade { $ends }.
common-session-end = Revoca la sessione di { $device } all’indirizzo { $address }
common-end = Revoca

## Signing in and out.

signin-title = Accedi
signin-to-service = per continuare su <strong>{ $service }</strong>
signin-email = Indirizzo email
signin-email-or-username = Indirizzo email o nome utente
signin-password = Password
signin-remember = Mantieni l’accesso su questo dispositivo
signin-with-passkey = Accedi con una passkey
signin-forgot = Non riesci ad accedere?
signin-ask-admin = Non riesci ad accedere? Un amministratore può darti un link per impostare una nuova password.
signin-new-here = Non hai un account? <signup>Registrati</signup>
signin-back = Torna all’accesso
signin-no-match = { $has_usernames ->
    [true] Nome utente e password non corrispondono. Controllali entrambi o imposta una nuova password.
   *[false] Email e password non corrispondono. Controllale entrambe o imposta una nuova password.
}
signin-passkey-refused = Questa passkey non è stata accettata. Potrebbe essere stata rimossa dal tuo account. Riprova o accedi con la password.
signin-directory-down = La directory della tua organizzazione al momento non è raggiungibile. Se il tuo account proviene da lì, riprova più tardi.
signin-directory-password-expired = Questa password è scaduta o è temporanea. Modificala nella directory della tua organizzazione o contatta l’assistenza. Poi accedi con quella nuova.
signin-directory-restricted = La tua organizzazione consente l’accesso con questo account solo in determinati orari o da determinati computer. Contatta l’assistenza.
signin-passkey-unconfirmed = Questa passkey non è ancora confermata. Accedi in un altro modo, poi apri il link nell’email che la riguarda.
signin-provider-unproved = { $provider } non conferma il tuo indirizzo email.
signin-connect-provider = { $can_sign_up ->
    [true] Accedi o registrati qui una volta per collegare il tuo account { $provider } { $account }.
   *[false] Accedi qui una volta per collegare il tuo account { $provider } { $account }.
}
signin-notice-password-set = La password è stata impostata. Usala per accedere.
signin-notice-second-step = La password è stata impostata. Usala per accedere, poi usa la tua passkey, la tua app o un codice di recupero.
signin-notice-account-created = Il tuo account è stato creato. Ora puoi accedere.
signin-notice-expired = L’accesso ha richiesto troppo tempo. Ricomincia.
signin-notice-link-shortened = Il link è troppo lungo per essere conservato. Riaprilo dopo l’accesso.
signin-for-link = Accedi per continuare con il link della tua email.
signin-for-new-email = Per confermare il nuovo indirizzo email, accedi con quello precedente. Il nuovo funzionerà solo dopo.
signin-cookies-blocked = L’accesso non è riuscito perché il browser non ha conservato il cookie. Consenti i cookie per questo sito, aprilo all’indirizzo { $url } e accedi di nuovo.
signin-cookie-domain-refused = L’accesso non è riuscito perché il browser ha rifiutato il cookie per { $domain }. Accedi all’indirizzo { $url }. Se sei già lì, avvisa chi gestisce questo sito: i browser non accettano la sua impostazione sessions.domain.

signout-title = Esci
signout-question = Vuoi uscire?
signout-asked-by = { $app } ha chiesto di farti uscire dall’account.
signout-as = Hai effettuato l’accesso come { $email }. Se esci, la sessione termina anche nei servizi che la condividono.
signout-guest = La sessione di questo browser terminerà.
signout-stay = Mantieni l’accesso
signout-cancel = Annulla

## Signing up, forgotten passwords, and the pages that links in mails open.

signup-title = Registrati
signup-have-account = Hai già un account? <signin>Accedi</signin>
signup-needs-approval = Un amministratore deve approvare il tuo nuovo account prima che tu possa usarlo.
signup-enter-address = Inserisci il tuo indirizzo. Ti invieremo un’email per creare l’account.
signup-closed-title = Le registrazioni sono chiuse
signup-closed-why = Qui solo un amministratore può creare account. Se te ne serve uno, richiedilo.
signup-closed-home = Vai alla pagina iniziale
signup-create-title = Crea il tuo account
signup-invited-title = Hai ricevuto un invito per { $name }
signup-link-sent = Per continuare, apri il link che abbiamo inviato a questo indirizzo.
signup-for = per <strong>{ $email }</strong>
signup-create = Crea l’account
signup-with-passkey = Usa una passkey invece della password
signup-first-name-missing = Compila tutti i campi.

waiting-title = In attesa di approvazione
waiting-for-service = Il tuo account { $email } è pronto. Un amministratore di { $name } deve approvarlo prima che tu possa aprire { $service }.
waiting-for-apps = Il tuo account { $email } è pronto. Un amministratore di { $name } deve approvarlo prima che tu possa aprire le app.
waiting-mail = Riceverai un’email quando sarà approvato.
waiting-support = Per informazioni: <support>{ $label }</support>
waiting-check = Controlla di nuovo
waiting-account = Il tuo account

enter-title = Ancora un passaggio
enter-needs-factor = Questa pagina richiede una passkey o un codice di un’app di autenticazione.
enter-needs-factor-for = Questa pagina di { $service } richiede una passkey o un codice di un’app di autenticazione.
enter-add-factor = Il tuo account { $email } non ha ancora nessuna delle due. Aggiungine una, poi continua.
enter-unconfirmed = Ne hai aggiunta una, ma non l’hai ancora confermata. Apri il link nell’email che abbiamo inviato a { $email }.
enter-bad-link = Questo link contiene un valore non valido per { $name }. Riapri la pagina che cercavi.
enter-to-security = Vai ai tuoi metodi di accesso

ask-verify-title = Conferma il tuo indirizzo
ask-verify-why = Ti invieremo un’email per verificare che l’indirizzo sia tuo.
ask-recover-why = Hai dimenticato la password? Ti invieremo un’email per impostarne una nuova.
ask-recover-no-mail = Un amministratore può darti un link per impostare una nuova password, anche se hai perso la passkey o il telefono.
ask-no-mail = Un amministratore può farlo per te.
ask-send = Invia l’email

code-title = Controlla la posta
code-sent = { $purpose ->
    [sign_up] Abbiamo inviato un’email a <strong>{ $email }</strong> per creare il tuo account.
    [recover] Abbiamo inviato un’email a <strong>{ $email }</strong> per impostare una nuova password.
    [change_email] Abbiamo inviato un’email a <strong>{ $email }</strong> per impostarlo come tuo indirizzo.
    [confirm_factor] Abbiamo inviato un’email a <strong>{ $email }</strong> per confermare la tua nuova passkey o app.
   *[verify_email] Abbiamo inviato un’email a <strong>{ $email }</strong> per confermare la tua identità.
}
code-sent-by-username = Se esiste un account con il nome utente <strong>{ $name }</strong>, abbiamo inviato un’email al suo indirizzo per impostare una nuova password.
code-label = Codice ricevuto via email
code-instead-of-link = Oppure inserisci il codice che contiene
code-hint = { $digits } cifre. Se l’email non contiene un codice, apri il suo link.
code-continue = Continua
code-open-link = Apri il link che contiene per continuare.
code-delay = Può volerci qualche minuto. Controlla anche la cartella spam.
code-send-again = Invia di nuovo
code-wrong-address = Indirizzo errato? <again>Inseriscilo di nuovo</again>
code-wrong-username = Nome utente errato? <again>Inseriscilo di nuovo</again>
code-not-now = Non ora
code-malformed = Inserisci le { $digits } cifre ricevute via email.
code-wrong = Questo codice è errato. Usa quello dell’email più recente o apri il suo link.
code-expired = Questo codice non funziona più: vale dieci minuti e solo nel browser che lo ha richiesto. Apri il link nell’email o richiedine uno nuovo.
code-used-up = Questo codice è stato provato troppe volte. Apri il link nell’email o richiedine uno nuovo.
code-links-only = Sono stati inseriti troppi codici errati. Apri invece il link nell’email.
code-unknown = Questo browser non è in attesa di un codice. Se hai richiesto un’email, apri il link che contiene.
code-done-title = Questo passaggio è completato
code-done = Il link o il codice dell’email inviata a <strong>{ $email }</strong> è stato usato.
code-done-sign-in = Per continuare in questo browser, accedi.

link-confirm-title = { $purpose ->
    [change_email] Cambia il tuo indirizzo
   *[verify_email] Conferma il tuo indirizzo
}
link-confirm-why = { $purpose ->
    [change_email] D’ora in poi accederai con questo indirizzo.
   *[verify_email] Questo indirizzo appartiene a te. Se stai modificando il tuo account, confermi così anche la tua identità. Se non hai richiesto l’email, chiudi questa pagina: un’altra persona potrebbe aver usato questo browser.
}
link-confirm-button = { $purpose ->
    [change_email] Cambia l’indirizzo
   *[verify_email] Conferma l’indirizzo
}
link-invalid-title = Questo link non funziona
link-invalid-factor = È già stato usato, oppure la passkey o l’app da confermare è stata rimossa o sostituita.
link-invalid-factor-next = Nella pagina Sicurezza vedi quali metodi hai.
link-invalid-security = Apri la pagina Sicurezza
link-invalid-why = È già stato usato o è scaduto. Potrebbe essere stato sostituito da un link più recente.
link-invalid-ask-again = Richiedine uno nuovo. Se lo hai già usato, ti basta accedere.
link-invalid-next = Se hai un account, accedi: forse è già tutto fatto. Per ricevere un altro link, ripeti il passaggio con cui hai ottenuto questo o chiedilo a chi ti ha mandato l’invito.
link-invalid-new = Richiedi un nuovo link
link-other-title = Questo link è per un altro account
link-other-as = Hai effettuato l’accesso come <strong>{ $email }</strong>.
link-other-next = Esci, poi accedi all’account a cui appartiene questo link. Il link resta valido.

link-password-title = Imposta una password
link-password-effect = { $has_second_factor ->
    [true] Questo link funziona una sola volta. Usandolo, tutte le altre sessioni e tutti i token di questo account vengono revocati. Poi accedi con la nuova password e usa la tua passkey, la tua app o un codice di recupero.
   *[false] Questo link funziona una sola volta. Usandolo, tutte le altre sessioni e tutti i token di questo account vengono revocati. Poi l’accesso qui avverrà automaticamente.
}
link-password-button = Imposta password
link-admin-title = Crea il primo amministratore
link-admin-why = Non c’è ancora nessun amministratore. Questo account sarà il primo.
link-admin-has-account = Se hai già un account, inserisci il suo indirizzo e la password.
link-admin-once = Questo link funziona una sola volta e solo finché non c’è un amministratore.
link-admin-own-password = Password del tuo account
link-admin-become = Diventa amministratore
link-admin-create = Crea l’account amministratore
link-admin-other-password = Questo indirizzo ha già un account con un’altra password.

recover-title = Imposta una nuova password
recover-first-title = Scegli la tua password
recover-welcome = Ti diamo il benvenuto su { $name }
recover-first-for = Scegli una password per <strong>{ $email }</strong>
recover-effect = { $keeps_factor ->
    [true] Tutte le altre sessioni termineranno e verranno rimossi i token di accesso, le passkey e le app di autenticazione, tranne quella che usi qui. Potrai aggiungerli di nuovo in seguito. Tuttavia, alcune app potrebbero mantenere attiva la tua sessione.
   *[false] Tutte le altre sessioni termineranno e verranno rimossi i token di accesso, le passkey e le app di autenticazione. Potrai aggiungerli di nuovo in seguito. Tuttavia, alcune app potrebbero mantenere attiva la tua sessione.
}
recover-codes-kept = I tuoi codici di recupero restano validi, a meno che tu non ne usi uno qui. In tal caso vengono rimosse tutte le passkey, la tua app e i codici rimanenti, e la verifica in due passaggi viene disattivata.
recover-codes-removed = Vengono rimossi anche i tuoi codici di recupero.
recover-new-password = Nuova password
recover-code = Codice
recover-code-hint = Quello della tua app di autenticazione o uno dei tuoi codici di recupero.
recover-button = Imposta la password
recover-with-passkey = Imposta la password con la passkey
recover-use-code = Usa invece un codice
recover-use-passkey = Usa una passkey invece di un codice
recover-lost-all = Hai perso il dispositivo e i codici? Un amministratore può reimpostare la verifica in due passaggi.

## The second step of a sign-in, and confirming that it is you.

passkey-use = Usa la tua passkey
passkey-needs-script = Le passkey richiedono JavaScript, che è disattivato in questo browser.
passkey-known = Questo dispositivo ha già una tua passkey.
factor-not-now = Non ora

second-step-service = per continuare su <strong>{ $service }</strong>
second-step-app-code = Codice della tua app di autenticazione
second-step-recovery-code = Codice di recupero
second-step-recovery-hint = Hai salvato questi codici quando hai configurato la verifica in due passaggi. Ognuno funziona una sola volta.
second-step-passkey = Questo account ha una passkey. Il dispositivo ti chiederà l’impronta, il volto o il suo PIN.
second-step-use-app = Usa invece l’app di autenticazione
second-step-no-codes = Hai finito i codici? Un amministratore può reimpostare la verifica in due passaggi.
second-step-lost = Hai perso il dispositivo? <recovery>Usa un codice di recupero</recovery>
second-step-lost-without-codes = Hai perso il dispositivo? Un amministratore può reimpostare la verifica in due passaggi.
second-step-wrong-passkey = Questa passkey non è stata accettata. Riprova o usa un altro metodo.
second-step-wrong-app-code = Questo codice è errato o è già stato usato. L’app ne mostra uno nuovo ogni 30 secondi.
second-step-wrong-recovery-code = Questo codice di recupero è errato o è già stato usato. Ognuno funziona una sola volta.

confirm-title = Conferma la tua identità
confirm-to-continue = Conferma la tua identità per continuare
confirm-to-continue-to = Conferma la tua identità per continuare su { $service }
confirm-to-change-email = Conferma la tua identità per cambiare indirizzo email
confirm-to-set-password = Conferma la tua identità per impostare una nuova password
confirm-to-delete-account = Conferma la tua identità per eliminare il tuo account
confirm-to-add-app = Conferma la tua identità per aggiungere un’app di autenticazione
confirm-to-add-passkey = Conferma la tua identità per aggiungere una passkey
confirm-to-remove-app = Conferma la tua identità per rimuovere l’app di autenticazione
confirm-to-remove-passkey = Conferma la tua identità per rimuovere la passkey “{ $name }”
confirm-to-remove-lost = Conferma la tua identità per rimuovere ciò che hai perso
confirm-to-make-codes = Conferma la tua identità per creare nuovi codici di recupero
confirm-to-choose-second-step = { $demanded ->
    [true] Conferma la tua identità per attivare la verifica in due passaggi
   *[false] Conferma la tua identità per disattivare la verifica in due passaggi
}
confirm-to-connect = Conferma la tua identità per collegare un account esterno
confirm-to-disconnect = Conferma la tua identità per scollegare il tuo account { $provider }
confirm-to-make-token = Conferma la tua identità per creare un token
confirm-to-make-key = Conferma la tua identità per creare una chiave
confirm-to-make-guest-link = Conferma la tua identità per creare un link ospite
confirm-to-end-key = Conferma la tua identità per revocare la chiave “{ $name }”
confirm-to-end-guest-link = Conferma la tua identità per revocare il link ospite “{ $name }”
confirm-to-end-token = Conferma la tua identità per revocare il token “{ $name }”
confirm-to-invite = Conferma la tua identità per invitare una persona
confirm-to-withdraw = Conferma la tua identità per ritirare un invito
confirm-to-change-group = Conferma la tua identità per modificare il gruppo
confirm-to-change-app = Conferma la tua identità per modificare l’app
confirm-to-change-access = Conferma la tua identità per modificare le regole di accesso
confirm-to-change-settings = Conferma la tua identità per modificare le impostazioni
confirm-to-approve = Conferma la tua identità per approvare { $email }
confirm-to-disable = Conferma la tua identità per disattivare { $email }
confirm-to-enable = Conferma la tua identità per attivare { $email }
confirm-to-make-admin = Conferma la tua identità per dare il ruolo di amministratore a { $email }
confirm-to-remove-admin = Conferma la tua identità per togliere il ruolo di amministratore a { $email }
confirm-to-reset-factors = Conferma la tua identità per rimuovere le passkey, l’app e i codici di { $email }
confirm-to-sign-out-user = Conferma la tua identità per far uscire { $email } dall’account
confirm-to-recover-user = Conferma la tua identità per consentire a { $email } di impostare una nuova password
confirm-to-delete-user = Conferma la tua identità per eliminare { $email }
confirm-to-set-groups = Conferma la tua identità per modificare i gruppi di { $email }
confirm-to-change-user = Conferma la tua identità per modificare l’account di { $email }
confirm-why = Serve a proteggere { $email } se un’altra persona usa il tuo browser.
confirm-code = Codice della tua app di autenticazione o codice di recupero
confirm-password = Password
confirm-continue = Continua
confirm-with-provider = Continua con { $provider }
confirm-by-mail = Puoi confermare anche con un link inviato via email a { $email }.
confirm-send-mail = Invia l’email
confirm-use-code = Conferma con il codice
confirm-mailed = Abbiamo inviato un’email a { $email }. Apri il suo link in questo browser, poi continua qui.
confirm-no-password = Questo account non ha ancora una password. Impostane una con un link fornito da un amministratore e usala per confermare la tua identità.
confirm-no-password-command = Sul server, questo comando mostra il link: <code>{ $command }</code>
confirm-wrong-password = Questa non è la tua password.
confirm-wrong-code = Questo codice è errato o è già stato usato.
confirm-wrong-passkey = Questa passkey non è stata accettata.

confirm-factor-title = { $step ->
    [true] Attiva la verifica in due passaggi
   *[false] Conferma la tua passkey
}
confirm-factor-explained = { $step ->
    [true] D’ora in poi, per accedere servirà anche la passkey o l’app che hai appena aggiunto. Se non ne hai aggiunta nessuna, un’altra persona conosce la tua password: chiudi questa pagina e cambia la password.
   *[false] Così varrà come due fattori e resterà anche quando cambi la password. Se non ne hai aggiunta nessuna, un’altra persona conosce la tua password: chiudi questa pagina e cambia la password.
}
confirm-factor-code = Codice della nuova app o un nuovo codice di recupero
confirm-factor-code-hint = Ogni codice funziona una sola volta. Se l’app mostra ancora quello già inserito, attendi il successivo.
confirm-factor-submit = Conferma
confirm-factor-with-passkey = Conferma con la nuova passkey

## Passwords, passkeys, authenticator apps and recovery codes of an account.

offer-title = La prossima volta accedi più in fretta
offer-explained = Con una passkey accedi usando l’impronta, il volto o il PIN di questo dispositivo. La tua password continua a funzionare.
offer-accept = Crea una passkey
offer-effects = Creala solo su un dispositivo tuo. Creandola, uscirai una volta dall’account sugli altri tuoi dispositivi.
offer-confirm = Poi apri il link che ti invieremo via email. Fino ad allora la passkey non è confermata e una nuova password la rimuove.
offer-decline = No grazie, continua
offer-decline-to = No grazie, continua su { $service }

lost-title = Hai perso il dispositivo?
lost-codes-left = { $count ->
    [0] Hai effettuato l’accesso con il tuo ultimo codice di recupero.
    [one] Hai effettuato l’accesso con un codice di recupero. Resta 1 codice.
   *[other] Hai effettuato l’accesso con un codice di recupero. Restano { $count } codici.
}
lost-choose = Scegli ciò che hai perso, così nessun altro potrà usarlo.
lost-device = { $kind ->
    [passkey] Passkey <strong>{ $name }</strong>, aggiunta il { $added }
   *[totp] <strong>App di autenticazione</strong>, aggiunta il { $added }
}
lost-replace = Sostituisci con una nuova passkey
lost-remove = Rimuovi soltanto
lost-remove-hint = { $required ->
    [true] Deve restare una passkey o un’app. Puoi anche <app>configurare una nuova app di autenticazione</app>.
   *[false] Se rimuovi l’ultima passkey o app senza sostituirla, la verifica in due passaggi viene disattivata. Puoi anche <app>configurare una nuova app di autenticazione</app>.
}
lost-nothing-chosen = Prima scegli ciò che hai perso.
lost-nothing = Non ho perso nulla, continua
lost-nothing-to = Non ho perso nulla, continua su { $service }

security-title = Sicurezza
security-continue-to = Continua su { $service }
security-did-password = La password è stata cambiata e le tue altre sessioni sono terminate.
security-did-disconnected = La password è stata cambiata e le tue altre sessioni sono terminate. I tuoi account esterni sono stati scollegati: ricollegali se li usi per accedere. I gruppi che ne derivano torneranno al prossimo accesso con quegli account.
security-did-added = D’ora in poi puoi accedere con questo metodo. Le tue altre sessioni sono terminate.
security-did-removed = Il metodo è stato rimosso e le tue altre sessioni sono terminate.
security-did-chosen = La tua scelta è stata salvata e le tue altre sessioni sono terminate.
security-did-mail = Ti abbiamo inviato un’email. Apri il suo link per completare.
security-did-confirmed = Il metodo è confermato e da ora è valido.
security-did-confirm-nothing = Non c’è nulla da confermare: ciò che avevi aggiunto è stato rimosso.
security-did-shown = Questi codici sono stati mostrati una sola volta. Se non li hai salvati, creane di nuovi.
security-did-proved = Grazie. Ora inserisci la nuova password.
security-did-recovered = La password è impostata. Le tue passkey, la tua app e i tuoi codici di recupero sono stati rimossi, quindi la verifica in due passaggi è disattivata. Aggiungi di nuovo una passkey o un’app.
security-did-expired = È passato troppo tempo. Ricomincia.
security-factor-required = { $name } richiede un secondo metodo per confermare la tua identità. Aggiungi una passkey o un’app di autenticazione per continuare.
security-mail-title = Manca un passaggio
security-mail-passkey = Puoi già accedere con la nuova passkey. Per conservarla quando la password cambia e usarla per la verifica in due passaggi, apri il link nell’email inviata a { $email }.
security-mail-second-step = Apri il link nell’email che abbiamo inviato a { $email }. Da quel momento ciò che hai aggiunto sarà valido e la sola password non basterà più.
security-mail-again = Invia di nuovo l’email
security-mail-missing = Se l’email non arriva, chiedi a un amministratore un link per impostare una nuova password. Ciò che aggiungi subito dopo sarà valido immediatamente.
security-next-title = Il tuo prossimo accesso
security-next-plain = { $password ->
    [true] Basta la tua password.
   *[false] Non hai né una password né una passkey. Aggiungine una per poter sempre accedere qui.
}
security-next-passkey = { $password ->
    [true] Usa una passkey o la tua password. Ne basta una delle due.
   *[false] Usa una passkey. Gli altri tuoi metodi di accesso funzionano anche senza.
}
security-next-demanded-passkey = { $app ->
    [true] Basta una passkey. Dopo la password, ti serve anche una passkey o un codice della tua app.
   *[false] Basta una passkey. La sola password non basta: su un dispositivo senza passkey ti serve anche un codice di recupero.
}
security-next-demanded-app = Dopo la password, ti serve un codice della tua app di autenticazione.
security-step-on = Verifica in due passaggi attiva
security-step-off = Verifica in due passaggi disattivata
security-step-explained = Con la verifica in due passaggi, chi scopre la tua password non può comunque accedere. Ti servirà una passkey o un codice di recupero su ogni dispositivo.
security-step-demand = Attiva la verifica in due passaggi
security-step-end = Disattiva la verifica in due passaggi
security-step-end-question = Per accedere basterà la sola password, a te e a chiunque altro la conosca. Tutte le tue altre sessioni termineranno.
security-step-end-yes = Sì, disattiva
security-step-by-policy = { $name } richiede la verifica in due passaggi.
security-step-impossible = Per la verifica in due passaggi dopo la password, aggiungi e conferma una passkey o un’app di autenticazione.
security-added = Aggiunta il { $added }
security-added-used = Aggiunta il { $added }, ultimo utilizzo il { $used }
security-unconfirmed = Non confermata
security-remove = Rimuovi
security-remove-yes = Sì, rimuovi
security-passkeys-title = Passkey
security-passkeys-explained = Accedi con l’impronta, il volto o il PIN del tuo dispositivo. Una passkey sostituisce la password e il codice. Non si può indovinare e le pagine false non possono rubarla.
security-passkey-add = Aggiungi una passkey
security-passkey-required = Qui è obbligatoria. Per rimuoverla, aggiungi prima un’altra passkey o un’app.
security-passkey-remove-question = Non potrai più accedere con questa passkey. Tutte le tue altre sessioni termineranno.
security-app-title = App di autenticazione
security-app-explained = Un’app sul tuo telefono mostra un nuovo codice ogni 30 secondi. Lo inserisci dopo la password.
security-app-add = Aggiungi un’app di autenticazione
security-app-move = Passa a un’altra app
security-app-required = Qui è obbligatoria. Per rimuoverla, aggiungi prima una passkey.
security-app-remove-question = Non potrai più accedere con i codici di questa app. Tutte le tue altre sessioni termineranno.
security-codes-title = Codici di recupero
security-codes-explained = Se perdi il dispositivo, ognuno di questi codici lo sostituisce una volta nella verifica in due passaggi.
security-codes-few = Ti restano pochi codici. Creane di nuovi prima di averne bisogno.
security-codes-none = Non hai codici. Creali prima di averne bisogno.
security-codes-left = Codici rimasti: { $count }, creati il { $made }
security-codes-new = Crea nuovi codici
security-codes-new-question = I codici che hai ora smetteranno di funzionare.
security-codes-new-yes = Sì, crea nuovi codici
security-providers-title = Account esterni
security-providers-explained = Accedi con un account che hai già.
security-connected = Collegato il { $connected }
security-connected-used = Collegato il { $connected }, ultimo utilizzo il { $used }
security-provider-connect = Collega { $provider }
security-provider-remove-question = { $waiting ->
    [true] Non potrai più accedere con questo account { $provider }. Tutte le tue altre sessioni termineranno e i metodi di accesso che non hai ancora confermato via email verranno rimossi.
   *[false] Non potrai più accedere con questo account { $provider }. Tutte le tue altre sessioni termineranno.
}
security-password-title = Password
security-password-explained = { $password ->
    [true] Con una nuova password, tutte le tue altre sessioni terminano.
   *[false] Attualmente accedi senza password. Se ne imposti una, tutte le tue altre sessioni terminano.
}
security-password-disconnects = Vengono anche scollegati i tuoi account esterni. Potrai ricollegarli in seguito. I gruppi che ne derivano torneranno al prossimo accesso con quegli account.
security-password-removes = Vengono rimossi anche i metodi di accesso che non hai ancora confermato via email.
security-password-keeps = Le altre tue passkey restano: rimuovi quelle che non riconosci.
security-password-current = Password attuale
security-password-in-directory = La tua password è quella della directory della tua organizzazione. Modificala lì.
security-password-new = Nuova password
security-password-change = Cambia password
security-password-set = Imposta password
security-password-end-tokens = { $count ->
    [one] Revoca anche il mio token, la mia chiave o il mio link ospite: chi lo usa perderà l’accesso
   *[other] Revoca anche i miei { $count } token, chiavi e link ospite: chi li usa perderà l’accesso
}
security-wrong-password = Questa non è la tua password attuale.

new-passkey-explained = Il dispositivo ti chiederà l’impronta, il volto o il suo PIN. Nessuno di questi dati lascia il dispositivo.
new-passkey-next-time = { $compulsory ->
    [true] La prossima volta accederai con la passkey. La sola password non basta.
   *[false] La prossima volta accederai con la passkey. Sugli altri dispositivi accederai come prima.
}
new-passkey-name = Nome
new-passkey-name-hint = Serve a distinguere le tue passkey, ad esempio: telefono
new-passkey-submit = Crea la passkey
new-passkey-unsupported = Se non compare nessun pulsante, questo browser non supporta le passkey. <app>Aggiungi invece un’app di autenticazione</app>

new-app-next-time = Da quel momento, dopo la password ti servirà un codice dell’app.
new-app-replaces = Sostituisce la tua app attuale, i cui codici smetteranno di funzionare.
new-app-scan = Scansiona questo codice con un’app di autenticazione. Vanno bene anche molti gestori di password.
new-app-qr = Codice QR per la tua app di autenticazione
new-app-here = L’app è su questo dispositivo? <open>Aprila qui</open> o inserisci questa chiave:
new-app-wait = Attendi che l’app mostri il codice successivo. Se non ne mostra nessuno per questo sito, <again>ricomincia</again>.
new-app-code = Codice che l’app mostra ora
new-app-submit = Aggiungi l’app

recovery-codes-title = I tuoi codici di recupero
recovery-codes-explained = Sostituiscono un dispositivo perso nella verifica in due passaggi. Ognuno funziona una sola volta. <strong>Vengono mostrati solo ora.</strong>
recovery-codes-owner = { $name }, { $email }
recovery-codes-save = Salvali nel tuo gestore di password o stampa questa pagina.
recovery-codes-wait = Manca un passaggio: apri il link nell’email che abbiamo inviato a { $email }.
recovery-codes-saved = Li ho salvati

## The other pages of one's own account.

account-title = Il tuo account

account-tab-profile = Profilo
account-tab-security = Sicurezza
account-tab-sessions = Sessioni
account-tab-apps = App
account-tab-tokens = Token

account-home-welcome-name = Ciao, { $name }
account-home-welcome = Ti diamo il benvenuto
account-home-lead = Hai effettuato l’accesso su tutti i server che condividono questa sessione.
account-home-waits = Il tuo account è in attesa di approvazione. Potrai aprire i servizi che usano questo accesso quando un amministratore lo avrà approvato.
account-home-name = Nome
account-home-email = Email
account-home-to-demo = Vai alla demo

account-profile-waits = Il tuo account è in attesa di approvazione. Puoi usare questa pagina. Potrai aprire i servizi che usano questo accesso quando un amministratore avrà approvato il tuo account.
account-profile-name = Nome
account-profile-unsaved = È stato necessario un nuovo accesso, quindi il tuo nome non è ancora salvato. Controllalo, poi salvalo.
account-profile-save-names = Salva nome
account-profile-details = Dati
account-profile-username-hint = Puoi usarlo per accedere.
account-profile-fixed = Un amministratore può modificare questo dato.
account-profile-in-directory = Il tuo nome e il tuo indirizzo email provengono dalla directory della tua organizzazione. Modificali lì.
account-profile-save-details = Salva dati

account-email = Indirizzo email
account-email-confirmed = Confermato
account-email-unconfirmed = Non confermato
account-email-confirm = Questo indirizzo non è ancora confermato, quindi i servizi non lo vedono. <send>Invia un’email di conferma</send>
account-email-admin-confirms = I servizi vedranno il tuo indirizzo quando un amministratore avrà confermato che è tuo.
account-email-hint = { $mail ->
    [true] Lo usi per accedere. Se lo cambi, ti invieremo via email un link per confermare quello nuovo.
   *[false] Lo usi per accedere.
}
account-email-change = Cambia indirizzo

account-data = I tuoi dati
account-data-hint = Hai questo account dal { $date }. Il file contiene i dati del tuo account, ma non il registro delle tue attività. I servizi conservano i propri dati.
account-data-download = Scarica i tuoi dati

account-delete = Elimina account
account-delete-question = Il tuo account verrà eliminato e tutte le tue sessioni e i tuoi token verranno revocati. L’operazione non si può annullare.
account-delete-which = Stai per eliminare l’account { $email }.
account-delete-yes = Sì, elimina il mio account

account-deleted = Il tuo account è stato eliminato
account-deleted-lead = Le tue sessioni sono terminate ovunque. Tuttavia, alcune app potrebbero mantenere attiva la tua sessione. I servizi che hai usato potrebbero conservare dati propri: chiedi loro di eliminarli.
account-deleted-to-start = Vai alla pagina iniziale

account-connect-title = Collega un account
account-connect-question = Vuoi collegare il tuo account { $provider }?
account-connect-effect = D’ora in poi potrai usarlo per accedere all’account { $email }. Le tue altre sessioni termineranno. Continua solo se questo account { $provider } è tuo.
account-connect = Collega
account-connect-not-now = Non ora

account-sessions = Dove hai effettuato l’accesso
account-sessions-hint = Revoca ogni sessione che non riconosci, poi <change>cambia la password</change>.
account-sessions-short-for-roles = Gli account con un ruolo, come questo, hanno sempre qui una sessione breve, anche con «Mantieni l’accesso su questo dispositivo».
account-sessions-current = Questa sessione
account-sessions-end-others = Revoca tutte le altre
account-sessions-end-question = Uscirai dall’account ovunque tranne che qui. Tuttavia, alcune app potrebbero mantenere attiva la tua sessione.
account-sessions-end-yes = Sì, revocale

account-apps-title = App collegate
account-apps = App che ti conoscono
account-apps-none = Nessuna app collegata
account-apps-hint = Hai effettuato l’accesso a queste app con questo account. Se revochi l’accesso di un’app, la tua sessione in quell’app potrebbe restare aperta finché non scade. Puoi accedere di nuovo all’app in qualsiasi momento.
account-apps-current = Questa sessione
account-apps-since = { $offline ->
    [true] Dal { $date }, anche dopo che esci dall’account
   *[false] Dal { $date }
}
account-apps-receives = Riceve
account-apps-end = Revoca l’accesso di { $app }
account-apps-none-hint = Qui compariranno le app a cui accedi con questo account.

account-tokens = I tuoi token
account-tokens-none = Ancora nessun token
account-tokens-new = { $kind ->
    [key] La tua nuova chiave
    [guest_link] Il tuo nuovo link ospite
   *[token] Il tuo nuovo token
}
account-tokens-copy = Copia subito questo valore: viene mostrato una sola volta.
account-tokens-hint = I token permettono ai programmi di agire per tuo conto senza la tua password. Un token è valido finché non scade o non lo revochi. Quando cambi la password, scegli se revocare anche i token. Se la reimposti con un link, vengono revocati.
account-tokens-until = Per { $scopes }, fino al { $date }
account-tokens-endless = Per { $scopes }, senza scadenza
account-tokens-used = Creazione: { $created }, ultimo utilizzo: { $used }
account-tokens-unused = Creazione: { $created }, nessun utilizzo
account-tokens-end = { $kind ->
    [key] Revoca la chiave { $name }
    [guest_link] Revoca il link ospite { $name }
   *[token] Revoca il token { $name }
}
account-tokens-create-title = Crea un token
account-tokens-name = Nome
account-tokens-valid-for = Validità
account-tokens-year = un anno
account-tokens-never = fino a revoca
account-tokens-scopes = Che cosa può fare?
account-tokens-scope-profile = Vedere chi sei
account-tokens-scope-sessions = Elencare e revocare le tue sessioni
account-tokens-scope-admin = Agire come amministratore
account-tokens-scope-settings = Modificare impostazioni, gruppi e app
account-tokens-scope-people = Gestire gli account delle persone, nei limiti del tuo ruolo
account-tokens-scope-read-settings = Leggere impostazioni, gruppi e app
account-tokens-scope-activity = Leggere il log di controllo
account-tokens-create = Crea token

account-keys = Chiavi per le app
account-keys-hint = Una chiave serve per un’app del telefono o un programma che non può mostrare la pagina di accesso. Ti apre una sola app e nient’altro.
account-keys-how = Se il programma chiede nome utente e password, inserisci un nome qualsiasi e questa chiave come password. Se permette di aggiungere un’intestazione, chiamala Sojourn-Token e usa questa chiave come valore.
account-keys-create-title = Crea una chiave
account-keys-only = Indirizzo dell’app
account-keys-only-hint = Ad esempio photos.example.com, oppure files.example.com/dav solo per quella parte.
account-keys-name-hint = Dove la usi, ad esempio “Il mio telefono”.
account-keys-create = Crea chiave

account-guest-links = Link ospite
account-guest-links-hint = Un link ospite permette a chi non ha un account di vedere una pagina che tu puoi aprire. Se lo revochi, queste persone perdono subito l’accesso.
account-guest-links-how = Invialo solo a chi ha il permesso di vedere la pagina: chiunque abbia il link può usarlo.
account-guest-links-left = { $count ->
    [0] Utilizzi esauriti. Chi lo ha già aperto ha ancora accesso.
    [one] Resta { $count } utilizzo su { $all }
   *[other] Restano { $count } utilizzi su { $all }
}
account-guest-links-create-title = Crea un link ospite
account-guest-links-url = Indirizzo della pagina
account-guest-links-url-hint = Copialo dal browser. Gli ospiti possono aprire anche tutto ciò che si trova sotto questo indirizzo, come /2026/may sotto /2026. Ciò che segue ? o # non limita il loro accesso.
account-guest-links-also = Altre parti dell’app
account-guest-links-also-hint = Se la pagina usa immagini o stili che si trovano altrove, indica quelle parti, ad esempio /assets /images.
account-guest-links-uses = Quante volte si può usare?
account-guest-links-uses-hint = Ogni utilizzo fa entrare un browser, fino alla scadenza del link.
account-guest-links-name-hint = Gli ospiti non lo vedono.
account-guest-links-create = Crea link ospite

guest-title = Una pagina è stata condivisa con te
guest-lead = Questo link ti permette di aprire una pagina di { $host } senza un account, fino al { $date }.
guest-uses = { $count ->
    [one] Si può usare ancora una volta. Aprilo nel browser in cui vuoi vedere la pagina.
   *[other] Si può usare ancora { $count } volte.
}
guest-open = Apri la pagina
guest-again = Hai già usato questo link in questo browser? <page>Vai direttamente alla pagina</page>
guest-used-title = Questo link ha esaurito gli utilizzi
guest-used-text = Non può far entrare un altro browser. Chiedine uno nuovo a chi te lo ha inviato.
guest-invalid-title = Questo link non funziona
guest-invalid-text = È scaduto, è stato revocato o è incompleto. Chiedine uno nuovo a chi te lo ha inviato.

account-did-details = I tuoi dati sono stati salvati.
account-did-names = Il tuo nome è stato salvato.
account-did-address = Il tuo indirizzo email è stato cambiato in { $email }.
account-did-email = Il tuo indirizzo email è confermato.
account-did-proved = Grazie. Ora inserisci il nuovo indirizzo email.
account-did-end-session = La sessione è terminata.
account-did-end-others = Tutte le tue altre sessioni sono terminate.
account-did-gone = La sessione era già terminata.
account-did-end-app = L’app non ha più accesso al tuo account.
account-did-shown = I nuovi token, le nuove chiavi e i nuovi link ospite vengono mostrati solo per cinque minuti. Se non hai salvato il valore, revocalo e creane uno nuovo.
account-did-end-token = Il token non è più valido.
account-did-end-key = La chiave non è più valida.
account-did-end-guest-link = Il link ospite non è più valido e i suoi ospiti hanno perso l’accesso.

account-wrong-lifetime = Scegli una delle durate proposte.

## The pages of administrators.

admin-history-deleted-admin = un amministratore il cui account è stato eliminato
admin-history-operator = un comando su un nodo
admin-history-approved = Account approvato
admin-history-verified = Account approvato e indirizzo confermato
admin-history-disabled = Account disattivato
admin-history-enabled = Account attivato
admin-history-made-admin = Ruolo di amministratore assegnato
admin-history-removed-admin = Diritti di amministratore rimossi
admin-history-reset-factors = Passkey, app e codici rimossi
admin-history-ended-sessions = Tutte le sessioni revocate
admin-history-ended-session = Una sessione revocata
admin-history-groups = Gruppi modificati
admin-history-details = Dati modificati
admin-history-email = Indirizzo cambiato
admin-history-password = Password impostata
admin-history-link = Creato un link per una nuova password

## The start page with the apps.

start-title = App
start-heading = Le tue app
start-waiting = Il tuo account è in attesa di approvazione. Potrai aprire le app da qui quando un amministratore lo avrà approvato.
start-no-apps = Non ci sono ancora app per il tuo account.
start-how-to-add = Le app compaiono qui quando <add>le aggiungi</add> o quando le regole di accesso ne indicano gli host.

## Signing in to apps, and what a proxy shows instead of a service.

oauth-consent-title = Autorizza un’app
oauth-consent-heading = Vuoi continuare su { $app }?
oauth-consent-lead = { $app } vuole sapere chi sei. Hai effettuato l’accesso come <strong>{ $email }</strong>.
oauth-consent-receives = Riceverà:
oauth-consent-native = Continuerai in un’app su questo dispositivo. Consenti solo se hai appena avviato l’accesso da lì.
oauth-consent-allow = Consenti
oauth-consent-deny = Non consentire
oauth-consent-other-account = Non sei tu? <other>Usa un altro account</other>
oauth-scope-openid = Un identificatore del tuo account
oauth-scope-profile = Il tuo nome
oauth-scope-email = Il tuo indirizzo email
oauth-scope-groups = I tuoi gruppi
oauth-scope-offline = L’accesso a questi dati anche dopo che esci dall’account
oauth-refused-title = Questa app non può farti accedere
oauth-refused-text = L’app da cui provieni non è configurata correttamente. Avvisa chi la gestisce.
oauth-denied-title = Accesso negato
oauth-denied-text = Il tuo account non ha accesso a { $app }.
oauth-denied-network = Non puoi aprire { $app } dalla rete che stai usando.
oauth-denied-hint = Se ti serve l’accesso, rivolgiti a un amministratore.
oauth-denied-back = Torna a { $app }
oauth-continue-at = Continuerai su { $host }.
oauth-departure-title = Un momento
oauth-continue = Continua
oauth-continue-in-app = Continuerai nell’app.
oauth-signed-out-title = Sessione terminata
oauth-signed-out-text = La tua sessione è terminata, qui e nelle app che la usano.
oauth-signed-out-no-way-back = Puoi chiudere questa pagina. Per chi gestisce l’app: { $why }
oauth-sign-in-again = Accedi di nuovo
oauth-request-too-long = La richiesta dell’app è troppo lunga.

proxy-signed-in-as = Hai effettuato l’accesso come { $email }.
proxy-to-account = Il tuo account
proxy-to-server = Le tue app
proxy-other-account = Usa un altro account
proxy-waiting-title = In attesa di approvazione
proxy-waiting-explanation = Un amministratore deve approvare il tuo account prima che tu possa aprire questa pagina.
proxy-waiting-for-app = Un amministratore deve approvare il tuo account prima che tu possa aprire { $app }.
proxy-waiting-advice = Attendi l’approvazione, poi ricarica questa pagina.
proxy-forbidden-title = Accesso negato
proxy-forbidden-explanation = Non hai accesso a questa pagina.
proxy-forbidden-in-app = Non hai accesso a questa pagina di { $app }.
proxy-forbidden-advice = Se ti serve l’accesso, rivolgiti a un amministratore.
proxy-uncovered-explanation = L’accesso a questa pagina non è configurato, quindi nessuno può aprirla.
proxy-uncovered-advice = Controlla l’indirizzo. Se è corretto, avvisa un amministratore: il log del server indica cosa fare.
proxy-network-explanation = Non puoi aprire questa pagina dalla rete che stai usando.
proxy-network-advice = Connettiti alla rete o alla VPN della tua organizzazione, poi riprova.
proxy-proof-required = Questa pagina richiede un secondo fattore o un accesso recente.
proxy-proof-explanation = Devi prima confermare la tua identità, quindi ciò che hai inserito non è stato salvato.
proxy-proof-advice = Per non perdere ciò che hai inserito, apri il link in una nuova scheda e conferma. Poi torna indietro in questa scheda e invia di nuovo il modulo.
proxy-sign-in-advice = Dopo tornerai qui.
proxy-form-explanation = Non hai effettuato l’accesso, quindi ciò che hai inserito non è stato salvato.
proxy-form-advice = Per non perdere ciò che hai inserito, apri il link in una nuova scheda e accedi. Poi torna indietro in questa scheda e invia di nuovo il modulo.
proxy-entry-title = Impossibile accedere qui
proxy-cookies-explanation = Il browser non ha inviato il cookie necessario a { $host }.
proxy-cookies-advice = Consenti i cookie per questo sito e ricarica la pagina. Se non basta, avvisa chi gestisce il sito.
proxy-setup-explanation = Hai effettuato l’accesso, ma { $host } non è configurato per accettarlo.
proxy-setup-advice = Avvisa chi gestisce questo sito.
proxy-ambiguous-title = Richiesta ambigua
proxy-ambiguous-advice = Controlla l’indirizzo o riparti dalla pagina iniziale di questo sito.
proxy-ambiguous-host = L’host di questo indirizzo non può essere confrontato con una regola di accesso.
proxy-ambiguous-path = Il percorso di questo indirizzo è ambiguo, quindi l’accesso è negato.
proxy-upstream-down = { $app } non è raggiungibile in questo momento.
proxy-upstream-busy = { $app } sta ricevendo troppe richieste in questo momento.
proxy-upstream-slow = { $app } ha impiegato troppo tempo a rispondere. La tua richiesta potrebbe essere stata eseguita oppure no.

## Error pages, and errors that any form can have.

error-invalid-credentials = Credenziali non valide.
error-wait = Troppi tentativi. Attendi { $duration }.
error-not-signed-in = Accesso non effettuato.
error-invalid-token = Il token non è valido o è scaduto.
error-proof-required = Conferma la tua identità, poi riprova.
error-rate-limited = Troppi tentativi. Riprova tra { $seconds } s.
error-store-full = L’archivio delle sessioni è pieno. Non è stato modificato nulla.
error-quota = Le tue sessioni occupano tutta la memoria consentita a un indirizzo IP o a un account. Non è stato modificato nulla. Memorizza meno dati o esci dove l’accesso non ti serve più.
error-cut-off = Questo server ha perso la connessione con gli altri server. Finché non viene ripristinata, non puoi accedere, uscire o apportare modifiche.
error-outcome-unknown = Non si sa se l’operazione è stata eseguita. Controlla prima di riprovare.
error-starting = Questo server si sta avviando: { $reason }.
error-internal = Errore interno. Segnala { $id } a chi gestisce questo server.

error-page-to-start = Vai alla pagina iniziale
error-page-sign-in = Accedi
error-page-retry-in = Riprova tra { $duration }.
error-page-retry-soon = Riprova tra poco.
error-link-title = Questo link non funziona
error-link-explanation = È già stato usato o è scaduto.
error-link-advice = Chiedine uno nuovo a chi te lo ha inviato.

error-400-title = Richiesta non valida
error-400-explanation = Il formato della richiesta non è valido.
error-400-advice = Torna indietro e riprova. Se non basta, cancella i cookie di questo sito.
error-401-title = Accedi per continuare
error-401-explanation = Questa pagina è riservata a chi ha effettuato l’accesso.
error-403-title = Accesso negato
error-403-explanation = Non hai l’autorizzazione per questa operazione.
error-403-advice = Se hai seguito un link da un altro sito, riparti dalla pagina iniziale di questo sito.
error-404-title = Pagina non trovata
error-404-explanation = Non c’è nessuna pagina a questo indirizzo. Forse è stata spostata o il link è già stato usato.
error-404-advice = Controlla che l’indirizzo non contenga errori.
error-405-title = Metodo non consentito
error-405-explanation = Questo indirizzo non supporta questo metodo di richiesta.
error-413-title = Richiesta troppo grande
error-413-explanation = La richiesta supera le dimensioni accettate da questo server.
error-413-advice = Invia meno dati.
error-415-title = Tipo non supportato
error-415-explanation = Questa pagina non accetta dati di questo tipo.
error-422-title = Dati non validi
error-422-explanation = Uno dei valori che hai inviato non è consentito.
error-422-advice = Torna indietro e modificalo.
error-429-title = Troppi tentativi
error-429-explanation = Sono stati fatti troppi tentativi.
error-429-advice = Attendi un po’ e riprova.
error-431-title = Troppi cookie
error-431-explanation = Il tuo browser invia troppi cookie.
error-431-advice = Cancella i cookie di questo sito e degli altri siti del suo dominio.
error-503-title = Temporaneamente non disponibile
error-503-explanation = Al momento non è stato possibile eseguire l’operazione. Non è stato modificato nulla.
error-503-advice = Riprova più tardi.
error-504-title = Esito sconosciuto
error-504-explanation = Il server ha impiegato troppo tempo. La tua richiesta potrebbe essere stata eseguita oppure no.
error-504-advice = Controlla prima di riprovare.
error-4xx-title = Richiesta rifiutata
error-4xx-explanation = Il server ha rifiutato questa richiesta.
error-4xx-advice = Torna indietro e prova in un altro modo.
error-5xx-title = Errore del server
error-5xx-explanation = Si è verificato un errore interno. Se persiste, avvisa chi gestisce questo sito.
error-5xx-advice = Puoi riprovare.

error-cross-site = Questa richiesta è stata inviata da un altro sito.
error-public-url = Questa pagina è stata aperta a un indirizzo che non corrisponde al valore public_url del server. Nota per chi lo gestisce: imposta public_url sull’indirizzo che le persone vedono.
error-no-page = Non c’è nessuna pagina a questo indirizzo.
error-redirect = L’indirizzo di destinazione non è valido.
error-not-done = Operazione non eseguita: { $reason }
error-not-found = { $kind ->
    [app] App non trovata.
    [connected-account] Account collegato non trovato.
    [factor] Fattore non trovato.
    [invitation] Invito non trovato.
    [link] Link non trovato.
    [provider] Provider non trovato.
    [session] Sessione non trovata.
    [token] Token non trovato.
    [user] Utente non trovato.
   *[other] Impossibile trovare { $name }.
}
error-outdated-form-title = È in uso un altro account
error-outdated-form-text = Ora hai effettuato l’accesso come { $email }. La pagina che hai usato è stata aperta prima, quindi non è stato modificato nulla.
error-form-not-continued = Impossibile proseguire con questo modulo.

## Why something was not done. The JSON API and the command line show these too, in English.

refusal-fields-missing = Compila tutti i campi.
refusal-done-already = L’operazione è già stata eseguita o il tuo account è appena cambiato. Controlla e riprova.
refusal-account-changed = Questo account è appena stato modificato. Riprova.
refusal-account-cookie = Serve anche il cookie dell’account, che viene creato all’accesso. Accedi di nuovo per ottenerlo.
refusal-signup-needs-link = Per registrarti qui, richiedi prima un link via email.
refusal-email-taken = Esiste già un account con questo indirizzo email.
refusal-email-unchanged = Questo è già il tuo indirizzo email.
refusal-email-change-needs-proof = Prima aggiungi e conferma una passkey o un’app, oppure imposta una nuova password con un link ricevuto via email.
refusal-only-admin = Sei l’unica persona con il ruolo di amministratore. Prima assegnalo a un’altra persona.
refusal-login-unknown = Nessun account ha questo nome utente, e un indirizzo email deve contenere una @.
refusal-first-name-missing = Inserisci il tuo nome.
refusal-name-too-long = Un nome può avere al massimo { $count } caratteri.
refusal-name-control = Un nome non può contenere caratteri di controllo.
refusal-username-missing = Scegli un nome utente.
refusal-username-characters = Un nome utente può contenere solo le lettere dalla a alla z, cifre, punti, - e _.
refusal-username-first-sign = Un nome utente non può iniziare con un punto o con -.
refusal-username-first-letter = Un nome utente deve iniziare con una lettera.
refusal-username-signs = Ogni punto, - o _ deve stare da solo tra lettere o cifre.
refusal-username-taken = Questo nome utente è già in uso o apparteneva a un’altra persona. Scegline un altro.
refusal-username-too-long = Un nome utente può avere al massimo { $count } caratteri.
refusal-attribute-fixed = Solo un amministratore può modificare questo dato.
refusal-attribute-too-long = { $label } può avere al massimo { $count } caratteri.
refusal-attribute-number = { $label } deve essere un numero, come 5 o 2.5.
refusal-attribute-boolean = { $label } deve essere sì o no.
refusal-attribute-list = { $label } deve essere un elenco di voci separate da virgole.
refusal-attribute-json = { $label } deve essere JSON valido.
refusal-attribute-control = { $label } non può contenere interruzioni di riga o caratteri di controllo.
refusal-password-too-short = La password deve avere almeno { $count } caratteri.
refusal-password-too-long = La password può essere lunga al massimo { $count } byte.
refusal-password-trivial = La password non può essere un solo carattere ripetuto o una semplice sequenza.
refusal-password-common = Questa password è troppo comune: è tra le prime che i malintenzionati provano.
refusal-password-known-words = La password non può essere formata dal tuo indirizzo email o dal nome di questo sito.
refusal-password-site-name = Questa password è troppo facile da indovinare: è il nome di questo sito e poco altro.
refusal-password-wrong = La password attuale è errata.
refusal-password-unchanged = La nuova password deve essere diversa da quella attuale.
refusal-password-changed = La password è appena stata cambiata. Riprova.
refusal-tokens-full = Un account può avere al massimo { $count } tra token, chiavi e link ospite. Prima revocane uno.
refusal-token-name = Assegna un nome che potrai riconoscere in seguito.
refusal-logo = Scegli un file SVG, PNG, WebP o JPEG di massimo { $size } KiB.
refusal-settings-too-large = Le impostazioni sarebbero troppo grandi. Possono occupare { $settings } MiB, e tutti i loghi insieme { $logos } MiB.
refusal-settings-changed-again = Impossibile annullare, perché l’impostazione { $key } è cambiata di nuovo. Annulla prima la modifica successiva.
refusal-settings-changed-meanwhile = Nel frattempo l’impostazione { $key } è stata cambiata in { $value }. Non è stato salvato nulla; salva di nuovo per sostituirla.
refusal-settings-secret-again = Per un altro server serve di nuovo il segreto. Inserisci anche { $key }.
refusal-settings-logo-unknown = { $key } non indica nessun logo caricato. Carica invece il file.
refusal-settings-sign-in-again = Solo un amministratore che ha effettuato l’accesso dopo la modifica può confermarla.
refusal-settings-on-trial = Una modifica precedente delle impostazioni è in attesa di conferma e dopo questa non si potrebbe più annullare. Prima confermala o annullala.
refusal-settings-for-operators = Le impostazioni del log di controllo si possono modificare solo con un comando o un file di configurazione.
refusal-settings-locked = Le impostazioni sono bloccate (settings.locked). Si possono modificare solo con comandi e file di configurazione.
refusal-settings-opens = Questa modifica farebbe entrare più persone, quindi non è stato salvato nulla.
refusal-settings-empty-file = Il file di configurazione non contiene nessuna impostazione valida per l’intero cluster, quindi le rimuoverebbe tutte.
refusal-rule-no-client = { $target } non indica nessuna app che usa OpenID Connect, quindi una regola simile non proteggerebbe nulla. Per un’app dietro un proxy, indica il suo host.
refusal-check-url = Non è né un URL né il nome di un’app con un URL o un callback.
refusal-app-name-taken = Esiste già un’app con questo nome.
refusal-app-no-host = Le regole di accesso si applicano all’host di un’app. Inserisci prima il suo indirizzo.
refusal-app-secrets = { $count ->
    [0] Questa app non ha nessun segreto.
    [1] Questa app non ha un segreto precedente da revocare.
    [one] Questa app non ha un segreto precedente da revocare.
   *[other] Questa app ha già due segreti validi. Revoca prima quello meno recente.
}
refusal-group-members = { $count ->
    [one] Il gruppo ha ancora un membro. Prima rimuovilo.
   *[other] Il gruppo ha ancora { $count } membri. Prima rimuovili.
}
refusal-group-in-rule = La regola per { $target } indica questo gruppo. Modifica prima quella regola.
refusal-group-last = Questo è l’ultimo gruppo che può aprire { $target }. Senza di esso, potrebbe farlo ogni persona approvata. Modifica o rimuovi invece la regola.
refusal-token-scope-unknown = Gli ambiti sono profile, sessions, admin, settings e activity.
refusal-token-scope-missing = Scegli almeno un ambito.
refusal-token-scope-role = Un token con l’ambito { $scope } richiede un ruolo che questo account non ha.
refusal-key-target = Inserisci l’indirizzo di una sola app, come photos.example.com o files.example.com/dav.
refusal-key-targets = Indica al massimo { $count } parti, tutte della stessa app.
refusal-target-character = Il percorso contiene { $character }, che le app interpretano in modi diversi. Rinomina la pagina o indica la cartella superiore.
refusal-target-ending = «{ $name }» termina con un punto o uno spazio, che alcune app ignorano. Cambia il nome o indica la cartella superiore.
refusal-key-not-accepted = { $own ->
    [true] Questa app non accetta chiavi. Controlla l’indirizzo o chiedi a un amministratore di consentirle.
   *[false] Nessuna regola di accesso per questa destinazione ha keys = true.
}
refusal-key-no-access = Questo account non ha accesso a questo indirizzo.
refusal-key-needs-recent-proof = Questo indirizzo richiede a chiunque un accesso recente, quindi non si può aprire con chiavi e link ospite.
refusal-key-needs-factor = { $own ->
    [true] Questa app richiede una passkey o un codice. Aprila una volta in questo browser, poi riprova.
   *[false] La regola di accesso ha factor = 2, ma questo account non ha un secondo fattore.
}
refusal-guest-link-not-accepted = { $own ->
    [true] Questa pagina non accetta link ospite. Controlla l’indirizzo o chiedi a un amministratore di consentirli.
   *[false] Nella regola di accesso per questo URL manca passes = true.
}
refusal-guest-link-destination = { $own ->
    [true] I link ospite non possono portare a questo indirizzo. Controllalo o rivolgiti a un amministratore.
   *[false] Non è consentito indirizzare i browser a questo URL. Deve usare https, e web.redirect_domains deve indicarne l’host e la porta.
}
refusal-guest-link-url = Inserisci l’indirizzo completo di una pagina, come https://photos.example.com/2026.
refusal-target-query = Questo URL aprirebbe anche altre pagine, non solo questa. Se è ciò che vuoi, rimuovi tutto da ? o # in poi.
refusal-guest-link-also = Inizia ogni parte con una barra, come /assets.
refusal-guest-link-methods = Indica metodi HTTP, come POST e PUT.
refusal-guest-link-lifetime = Un link ospite può essere valido al massimo per { $count } giorni.
refusal-guest-link-uses = Inserisci un numero di utilizzi da 1 a { $count }.
refusal-token-lifetime = Un token può essere valido al massimo per { $count } giorni, oppure fino a revoca.
refusal-provider-unverified = Non è stato possibile verificare la risposta di { $label }. Riprova.
refusal-provider-domain = Qui possono accedere solo gli account { $label } di { $domains }.
refusal-provider-address = { $label } non conferma il tuo indirizzo email e qui possono accedere solo gli indirizzi di { $domains }. Confermalo su { $label } o rivolgiti a un amministratore.
refusal-provider-algorithm = { $label } firma le sue risposte in un modo che questo sito non può verificare. Avvisa un amministratore.
refusal-confirm-otherwise = Conferma con la password, un codice o una passkey.
refusal-provider-cancelled = L’accesso con { $label } è stato annullato.
refusal-provider-failed = L’accesso con { $label } non è riuscito. Riprova.
refusal-provider-not-connected = Questo account { $label } non è collegato al tuo account su questo sito.
refusal-provider-not-asked = { $label } non ti ha chiesto di accedere di nuovo. Esci dall’account su quel servizio.
refusal-provider-expired = Questo accesso è scaduto o è iniziato in un altro browser o in un’altra finestra. Ricomincia.
refusal-provider-use-mail = Torna indietro e fatti inviare invece un’email.
refusal-provider-use-command = Sul server, `sojourn user link { $email }` mostra un link per impostare una password.
refusal-provider-ask-admin = Chiedi a un amministratore un link per impostare una password e usala per confermare la tua identità.
refusal-provider-no-time = { $label } non indica quando vi hai effettuato l’accesso, quindi non può confermare la tua identità. { $help }
refusal-provider-other-user = Questo collegamento è stato avviato da un’altra persona. Ricomincia.
refusal-provider-only-way = Questo account è il tuo unico metodo di accesso. Prima imposta una password o aggiungi una passkey.
refusal-invited-needs-link = Hai un invito. Apri il suo link per creare il tuo account.
refusal-invited-other-address = L’account { $label } { $account } non ha l’indirizzo email dell’invito. Cambia account su quel servizio oppure scegli qui una password.
refusal-provider-taken = Un’altra persona ha già collegato questo account.
refusal-providers-full = Hai collegato troppi account. Prima rimuovine uno.
refusal-directory-account = Questo account è gestito nella directory della tua organizzazione. Solo lì si possono modificare password, nome e indirizzo email, e solo lì può essere rimosso.
refusal-admins-only = Questa pagina è riservata agli amministratori.
refusal-role-lacks-permission = Il tuo ruolo non lo consente. Rivolgiti a un amministratore.
refusal-account-has-role = Solo gli amministratori possono modificare un account che ha un ruolo.
refusal-recovery-needs-mail = Non è configurato nessun server di posta, quindi il link non può essere inviato via email. Chiedi a un amministratore di consegnare un link.
refusal-expiry-malformed = Inserisci una data come 2030-01-31.
refusal-expiry-past = Questa data è già passata. Scegline una successiva o disattiva l’account.
refusal-expiry-admin = L’account di un amministratore non può scadere.
refusal-admin-exists = Esiste già un amministratore.
refusal-admin-has-factor = Questo account ha un secondo fattore, che questa pagina non chiede; `sojourn user admin` gli assegna il ruolo di amministratore.
refusal-user-ambiguous = Questo è l’ID di un account e l’indirizzo di un altro.
refusal-approve-disabled = L’account è disattivato. Prima attivalo.
refusal-decline-approved = L’account è già approvato. Puoi invece disattivarlo.
refusal-own-account = Non puoi farlo sul tuo account; chiedi a un altro amministratore.
refusal-invited-exists = esiste già un account con questo indirizzo
refusal-account-disabled = questo account è disattivato; prima attivalo
refusal-groups-full = una persona può far parte al massimo di { $count } gruppi
refusal-group-name = il nome di un gruppo deve avere da 1 a { $count } caratteri ASCII e nessuna virgola
refusal-group-spelling = il nome di un gruppo ammette solo caratteri ASCII; per un gruppo LDAP, scrivi { $name }

refusal-email-too-long = L’indirizzo email è troppo lungo.
refusal-email-characters = L’indirizzo email può contenere solo lettere non accentate, cifre e simboli semplici.
refusal-email-at = L’indirizzo email deve contenere esattamente una @.
refusal-email-local-part = La parte dell’indirizzo email prima della @ non è valida.
refusal-email-domain = La parte dell’indirizzo email dopo la @ non è valida.
refusal-mail-off = Questo sito non invia email. Chiedi un link a un amministratore.
refusal-signup-by-invitation = La registrazione è solo su invito.
refusal-signup-closed = Le registrazioni sono chiuse.
refusal-email-verified = Il tuo indirizzo email è già confermato.
refusal-link-other-account = Questo link è per un altro account. Prima esci e accedi a quell’account.

refusal-app-code-missing = Inserisci un codice della tua app di autenticazione o un codice di recupero.
refusal-code-missing = Inserisci un codice.
refusal-password-missing = Inserisci la tua password.
refusal-factor-missing = Usa la tua passkey, un codice della tua app di autenticazione o un codice di recupero.
refusal-factors-full = Un account può avere al massimo { $count } tra passkey e app. Prima rimuovine una.
refusal-passkey-known = Questa passkey è già registrata.
refusal-passkey-only-way = Questa passkey è il tuo unico metodo di accesso. Prima aggiungi un’altra passkey o imposta una password.
refusal-factor-needed = Qui ti serve un secondo metodo per confermare la tua identità. Prima aggiungine un altro, poi rimuovi questo.
refusal-app-code-wrong = Questo codice non corrisponde. Inserisci quello che l’app mostra ora.
refusal-recovery-codes-alone = I codici di recupero sostituiscono un telefono perso. Prima aggiungi e conferma un’app di autenticazione o una passkey.
refusal-factor-added-already = Questo metodo è già stato aggiunto. I codici di recupero vengono mostrati una sola volta: se non li hai salvati, creane di nuovi.
refusal-passkey-unusable = Questa passkey non può essere usata: { $reason }.
refusal-passkey-unconfirmed = Questa passkey non è confermata.
refusal-code-not-pending = Questo codice non corrisponde all’ultimo metodo aggiunto. Se non lo hai aggiunto tu, un’altra persona conosce la tua password: cambiala.
refusal-passkey-not-pending = Questa passkey non è in attesa di conferma. Se non ne hai aggiunta un’altra, qualcun altro conosce la tua password: cambiala.
refusal-second-step-impossible = Prima aggiungi e conferma una passkey o un’app di autenticazione.
refusal-second-step-by-app = Prima rimuovi la tua app di autenticazione.
refusal-second-step-by-policy = Qui ti serve un secondo metodo per confermare la tua identità.

## The demo pages.

demo-title = Birra artigianale
demo-first-admin = Questo server non ha ancora un amministratore. Per diventarlo, apri il link che ha mostrato all’avvio. Per un nuovo link, esegui { $command }
demo-first-admin-command = sojourn user link you@example.com
demo-mat-title = { $count ->
    [one] { $count } birra sul sottobicchiere
   *[other] { $count } birre sul sottobicchiere
}
demo-mat-ring = BIRRA ARTIGIANALE · UNA SESSIONE ALLA VOLTA · BIRRA ARTIGIANALE · UNA SESSIONE ALLA VOLTA ·
demo-in-glass = Nel tuo bicchiere: { $beer }
demo-no-beer = Ancora nessuna birra in questa sessione.
demo-pour = Versane un’altra
demo-counts = La tua sessione conta ogni birra, qualunque nodo risponda.
demo-your-session = La tua sessione
demo-signed-in = Accesso effettuato da
demo-nobody = Nessuno
demo-beers = Birre viste
demo-beers-unit = in questa sessione
demo-session = Sessione
demo-node = Nodo che ha risposto
demo-no-session = Ancora nessuna
demo-no-session-hint = Visitare le pagine non crea una sessione. Inizia con la prima birra o quando accedi.
demo-sign-in = Accedi
demo-sign-up = Registrati
demo-to-home = Vai alla tua pagina iniziale

## Dates and durations. Times are in UTC; a script shows them in the reader's zone.

time-date = { $day } { time-month } { $year }
time-date-and-time = { $day } { time-month-short } { $year }, { $hour }:{ $minute } UTC
time-month = { $month ->
    [1] gennaio
    [2] febbraio
    [3] marzo
    [4] aprile
    [5] maggio
    [6] giugno
    [7] luglio
    [8] agosto
    [9] settembre
    [10] ottobre
    [11] novembre
   *[12] dicembre
}
time-month-short = { $month ->
    [1] gen
    [2] feb
    [3] mar
    [4] apr
    [5] mag
    [6] giu
    [7] lug
    [8] ago
    [9] set
    [10] ott
    [11] nov
   *[12] dic
}
time-now = ora
time-never = mai
time-in = tra { $duration }
time-two-units = { $larger } e { $smaller }
time-days = { $count ->
    [one] { $count } giorno
   *[other] { $count } giorni
}
time-hours = { $count ->
    [one] { $count } ora
   *[other] { $count } ore
}
time-minutes = { $count ->
    [one] { $count } minuto
   *[other] { $count } minuti
}
time-seconds = { $count ->
    [one] { $count } secondo
   *[other] { $count } secondi
}

## Mails. Their texts contain no tags.

mail-link-lifetime = Il link funziona una sola volta, entro { $lifetime }.
mail-link-address = Se il pulsante non funziona, copia questo indirizzo nel browser:
mail-code-lead = { $for_factor ->
    [true] Oppure inserisci questo codice nella pagina Sicurezza del tuo account, nel browser in cui hai aggiunto il metodo:
   *[false] Oppure inserisci questo codice nella pagina che lo ha richiesto:
}
mail-code-line = Codice: { $code }
mail-code-note = Il codice vale dieci minuti e solo su quella pagina. Non darlo a nessuno.
mail-help = Assistenza: { $contact }

mail-test-subject = Email di prova da { $name }
mail-test-lead = Hai richiesto questa prova. È arrivata, quindi { $name } può inviare email con le impostazioni che hai inserito.
mail-test-button = Apri { $name }

mail-sign-up-subject = Crea il tuo account { $name }
mail-sign-up-lead = Per creare il tuo account { $name }, apri questo link:
mail-sign-up-button = Crea il mio account
mail-sign-up-note = Se non hai richiesto un account, ignora questo messaggio. Non ne verrà creato nessuno.

mail-address-taken-subject = Hai già un account { $name }
mail-address-taken-event = Qualcuno voleva usare questo indirizzo email per un account { $name }. Ne esiste già uno con questo indirizzo e non è stato modificato nulla.
mail-address-taken-lead = Se eri tu, accedi qui:
mail-address-taken-button = Accedi
mail-address-taken-note = Se hai dimenticato la password, lì puoi sceglierne una nuova. Se non eri tu, ignora questo messaggio.

mail-verify-email-subject = Conferma il tuo indirizzo email per { $name }
mail-verify-email-lead = Per confermare che questo indirizzo email è tuo, apri questo link nel browser in cui hai effettuato l’accesso a { $name }:
mail-verify-email-button = Conferma il mio indirizzo
mail-verify-email-effect = Se stai modificando il tuo account, confermi così anche la tua identità.
mail-verify-email-note = Se non hai fatto tu questa richiesta, non aprire il link. Se hai un account { $name }, è possibile che qualcuno stia usando un browser in cui hai effettuato l’accesso: esci dall’account in quel browser.

mail-recover-subject = Scegli una nuova password per { $name }
mail-recover-lead = Per scegliere una nuova password per il tuo account { $name }, apri questo link:
mail-recover-button = Scegli una nuova password
mail-recover-effect = Con una nuova password esci dall’account ovunque. Vengono anche rimosse le tue passkey e la tua app di autenticazione, tranne quella che usi per confermarla. Tuttavia, alcune app potrebbero mantenere attiva la tua sessione.
mail-recover-note = Se non hai fatto tu questa richiesta, ignora questo messaggio. La tua password resta la stessa.
mail-recover-at-provider = Il tuo account non ha una password, perché accedi con un account di un altro servizio. Se non puoi più usarlo, contatta l’assistenza. Accedi qui:
mail-recover-in-directory = La tua password può essere modificata solo nella directory della tua organizzazione. Modificala lì o contatta l’assistenza. Poi accedi qui:

mail-no-account-subject = Nessun account su { $name }
mail-no-account-event = Qualcuno ha richiesto una nuova password su { $name }, ma nessun account attivo ha questo indirizzo email.
mail-no-account-lead = Se eri tu, forse hai creato l’account con un altro indirizzo. Riprova con quello:
mail-no-account-button = Prova un altro indirizzo
mail-no-account-note = Se non eri tu, ignora questo messaggio.

mail-invite-subject = Il tuo invito per { $name }
mail-invite-lead = Un amministratore di { $name } ti invita a creare un account. Apri questo link:
mail-invited-lead = Hai un invito a { $name }, ma non hai ancora un account. Per crearlo, apri il link del tuo invito. Se non lo trovi, chiedine uno nuovo a un amministratore. Poi accedi qui:
mail-invite-button = Accetta l’invito
mail-invite-note = Se non conosci { $name }, ignora questo messaggio.

mail-allow-email-subject = Autorizza un nuovo indirizzo email su { $name }
mail-allow-email-event = Qualcuno che ha effettuato l’accesso al tuo account { $name } vuole cambiarne l’indirizzo email.
mail-allow-email-lead = Se sei tu, apri questo link nello stesso browser:
mail-allow-email-note = Se non sei tu, qualcun altro conosce la tua password: cambiala subito e non dare questo link a nessuno.

mail-change-email-subject = Conferma il tuo nuovo indirizzo email per { $name }
mail-change-email-lead = Per usare questo indirizzo email con il tuo account { $name }, apri questo link nel browser in cui hai effettuato l’accesso:
mail-change-email-button = Conferma il nuovo indirizzo
mail-change-email-effect = Finché non lo confermi, resta in uso il vecchio indirizzo.
mail-change-email-note = Se non hai un account { $name }, ignora questo messaggio.

mail-email-changed-subject = Il tuo indirizzo email su { $name } è stato cambiato
mail-email-changed-event = L’indirizzo email del tuo account { $name } è stato cambiato. Questo messaggio viene inviato sia al vecchio sia al nuovo indirizzo.
mail-email-changed-lead = Se eri tu, non devi fare nulla. Trovi il tuo account qui:
mail-email-changed-button = Apri il mio account
mail-email-changed-note = Se non eri tu, un’altra persona ha accesso al tuo account. Contatta subito gli amministratori di { $name }.

mail-new-device-subject = Nuovo accesso al tuo account { $name }
mail-new-device-event = Qualcuno ha effettuato l’accesso al tuo account { $name } da un nuovo browser o dispositivo.
mail-new-device-lead = Se eri tu, non devi fare nulla. Altrimenti revoca qui quella sessione e cambia la password:
mail-new-device-button = Controlla le mie sessioni

mail-new-factor = { $is_passkey ->
    [true] È stata aggiunta una passkey al tuo account { $name }.
   *[false] È stata aggiunta un’app di autenticazione al tuo account { $name }.
}
mail-new-factor-on-device = { $is_passkey ->
    [true] È stata aggiunta una passkey al tuo account { $name }, da { $browser } su { $system }.
   *[false] È stata aggiunta un’app di autenticazione al tuo account { $name }, da { $browser } su { $system }.
}

mail-factor-added-subject = Nuovo metodo di accesso a { $name }
mail-factor-added-event = Al tuo account { $name } è stata aggiunta un’app di autenticazione, una passkey o un account di un altro provider.
mail-provider-connected = Un account esterno è stato collegato al tuo account { $name }. Ora può essere usato per accedere.
mail-factor-added-lead = Se non eri tu, rimuovi qui questo metodo e cambia la password:
mail-factor-added-button = Controlla il mio account

mail-new-codes-subject = Nuovi codici di recupero per { $name }
mail-new-codes-event = Sono stati creati nuovi codici di recupero per il tuo account { $name }. Quelli precedenti non funzionano più.

mail-factor-removed-subject = È stato rimosso un metodo di accesso a { $name }
mail-factor-removed-event = Dal tuo account { $name } è stata rimossa un’app di autenticazione, una passkey o un account di un altro provider, oppure è stata disattivata la verifica in due passaggi.
mail-factor-removed-lead = Se non eri tu e non lo hai chiesto a un amministratore, cambia la password qui:
mail-factor-removed-button = Controlla il mio account

mail-removed-passkeys = Passkey rimosse dal tuo account: { $count }
mail-removed-app = Un’app di autenticazione è stata rimossa dal tuo account.
mail-removed-codes = I tuoi codici di recupero sono stati rimossi e non funzionano più.
mail-removed-providers = Account esterni scollegati dal tuo account: { $count }
mail-removed-tokens = I tuoi token, le tue chiavi e i tuoi link ospite sono stati revocati.
mail-second-step-off = La verifica in due passaggi è stata disattivata.
mail-second-step-off-subject = La verifica in due passaggi su { $name } è stata disattivata

mail-confirm-factor-subject = Conferma la tua nuova passkey o app su { $name }
mail-confirm-known-factor-subject = { $is_passkey ->
    [true] Conferma la tua nuova passkey su { $name }
   *[false] Conferma la tua nuova app di autenticazione su { $name }
}
mail-confirm-factor-event = È stata aggiunta un’app di autenticazione o una passkey al tuo account { $name }.
mail-confirm-factor-lead = Solo dopo la tua conferma varrà come secondo fattore e resterà anche quando la password cambia:
mail-confirm-factor-button = Conferma
mail-confirm-factor-note = Se non hai aggiunto nulla, non aprire il link. Un’altra persona conosce la tua password: cambiala subito.

mail-password-changed-subject = La tua password di { $name } è stata cambiata
mail-password-changed-event = La password del tuo account { $name } è stata cambiata.
mail-password-changed-lead = Se non eri tu, scegline subito una nuova qui:
mail-password-changed-button = Scegli una nuova password

mail-recovery-code-used-subject = È stato usato un codice di recupero su { $name }
mail-recovery-code-used-event = Qualcuno ha effettuato l’accesso al tuo account { $name } con uno dei tuoi codici di recupero. Ogni codice funziona una sola volta.
mail-recovery-code-used-lead = Se non eri tu, cambia la password e crea nuovi codici qui:
mail-recovery-code-used-button = Controlla il mio account

mail-approved-subject = Il tuo account { $name } è stato approvato
mail-approved-lead = Un amministratore ha approvato il tuo account { $name }. Ora puoi usarlo:
mail-approved-button = Continua

mail-token-added-subject = Nuovo token per il tuo account { $name }
mail-token-added-event = Per il tuo account { $name } è stato creato un token, una chiave o un link ospite. Con esso, un programma o un ospite ottiene l’accesso senza la tua password.
mail-token-added-lead = Se non eri tu, revocalo qui e cambia la password:
mail-token-added-button = Controlla i miei token

mail-welcome-subject = Il tuo invito per { $name }
mail-welcome-lead = Un amministratore di { $name } ha creato un account per te. Per scegliere la password, apri questo link:
mail-welcome-button = Scegli la password
mail-welcome-note = Se non conosci { $name }, ignora questo messaggio.

mail-people-wait-subject = Ci sono persone in attesa di approvazione su { $name }
mail-people-wait-lead = Alcune persone si sono registrate su { $name } e non possono aprire nessuna app finché non vengono approvate. Approvale o rifiutale qui:
mail-people-wait-button = Vedi chi è in attesa
mail-people-wait-note = Ricevi questo messaggio, al massimo una volta al giorno, perché hai il ruolo di amministratore.

mail-moved-subject = Il tuo account { $name } è pronto
mail-moved-lead = Un amministratore ha trasferito il tuo account su { $name }. Accedi con questo indirizzo email e la password che avevi prima:
mail-moved-button = Accedi
mail-moved-note = Se hai dimenticato la password, lì puoi sceglierne una nuova.

## The device flow: people sign in to a command line or a television by typing its code here.

device-flow-title = Accedi su un altro dispositivo
device-flow-lead = Inserisci il codice mostrato dal programma o dal dispositivo.
device-flow-wrong-code = Questo codice è errato, è scaduto o è già stato usato. Controllalo o ricomincia sul dispositivo.
device-flow-heading = Vuoi accedere a { $app } su un altro dispositivo?
device-flow-host = { $app } potrà usare <strong>{ $host }</strong> per tuo conto.
device-flow-address = La richiesta proviene dall’indirizzo IP <strong>{ $address }</strong>.
device-flow-other-address = Il tuo browser ha un altro indirizzo IP: { $address }. Il dispositivo potrebbe trovarsi altrove.
device-flow-warning = <strong>Consenti solo se hai appena avviato tu questo accesso.</strong> Se qualcuno ti ha inviato il codice, otterrebbe l’accesso a tuo nome.
device-flow-outside-network = Non è possibile usare { $app } dalla rete di quel dispositivo.
device-flow-cancel = Annulla questo accesso
device-flow-allowed-title = Hai consentito l’accesso
device-flow-allowed-text = Puoi chiudere questa pagina e tornare a { $app }.
device-flow-denied-title = Hai rifiutato l’accesso
device-flow-denied-text = { $app } non ottiene alcun accesso da questa richiesta. Puoi chiudere questa pagina.

## AI agents: programs such as Claude or Cursor that use a service in a person's name.

agent-consent-title = Autorizza un agente IA
agent-consent-heading = Vuoi consentire a un agente IA di usare { $service }?
agent-consent-lead = L’agente agirà lì per tuo conto. Hai effettuato l’accesso come <strong>{ $email }</strong>.
agent-consent-service = Servizio
agent-consent-service-hint = Sono inclusi anche gli indirizzi sotto questo.
agent-consent-destination = Chi riceve l’accesso
agent-on-device = Un programma su questo dispositivo
agent-consent-name = L’agente dice di chiamarsi
agent-consent-name-hint = Nessuno ha verificato questo nome.
agent-unnamed = Agente senza nome
agent-consent-device-warning = Qualsiasi programma su questo dispositivo può usare questo nome. Consenti solo se hai appena chiesto a un agente di collegarsi.
agent-consent-host-warning = Consenti solo se hai appena chiesto a un agente su { $host } di collegarsi.
agent-consent-duration = L’agente mantiene l’accesso anche dopo che esci dall’account. Puoi revocarlo in qualsiasi momento in <apps>App collegate</apps>.

agent-refused-title = Questo agente non può collegarsi
agent-refused-request = L’agente che ti ha fatto arrivare qui ha inviato una richiesta che non può essere accettata. Prova a collegarlo di nuovo o avvisa un amministratore.
agent-refused-callback = L’agente vuole che il suo accesso venga inviato a { $callback }, ma qui non è consentito. Se ti fidi di questo agente, chiedi a un amministratore di consentirlo.
agent-refused-max-age = { $service } chiede regolarmente alle persone di confermare la propria identità. Un agente non può farlo, quindi non può usare questo servizio.

agent-list-title = Agenti IA
agent-list-hint = Ognuno di questi agenti può usare un servizio per tuo conto, anche dopo che esci dall’account. Gli agenti hanno scelto da soli il proprio nome.
agent-list-service = Può usare { $service }
agent-list-allowed-host = Autorizzato il { $date } per { $host }
agent-list-allowed-device = Autorizzato il { $date } per un programma sul tuo dispositivo
agent-revoke = Revoca
agent-revoke-label = Revoca l’accesso di { $name } a { $service }
agent-revoked = L’agente non ha più accesso.

## Choosing a language.

language-label = Lingua
language-switch = Cambia lingua: { $language }
language-hint = Le pagine e le email usano questa lingua. Possono usarla anche le app a cui accedi.
language-automatic = Lingua del browser
language-save = Salva lingua
language-saved = La tua lingua è stata salvata.
language-unknown = Questa lingua non è disponibile qui.
language-scope = La tua lingua
passkey-unnamed = Passkey
