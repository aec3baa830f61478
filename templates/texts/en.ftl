### All texts that people read, in pages and emails. The syntax is that of https://projectfluent.org.
###
### An id is a whole sentence or label, on one line. Texts are markup: write “ ” for quotes, and no ampersand.
### <strong>, <em>, <code> and <bdi> mean what they mean in HTML; any other tag is a link.

## What several pages share: the frame, fields and buttons.

common-password-hint = At least { $count } characters. Length matters most: use a few words that only you would combine.
common-or = { $first } or { $second }

common-skip = Skip to content
common-menu-of = Menu of { $name }
common-menu-main = Main
common-menu-home = Home
common-menu-apps = Apps
common-menu-account = Account
common-menu-admin = Administration
common-menu-sign-out = Sign out
common-privacy = Privacy
common-terms = Terms
common-maker = Sojourn
common-get-help = Get help
common-optional = optional
common-show-password = Show the password
common-first-name = First name
common-last-name = Last name
common-username = Username
common-username-hint = Services show it, and you can sign in with it. Up to 20 letters, digits, dots, - and _.
common-code = Code
common-continue-with = Continue with { $provider }
common-copied = Copied
common-copy = Copy
common-copy-all = Copy all
common-no-passkey = { $create ->
    [true] No passkey was added. Try again, or use another method.
   *[false] No passkey was used. Try again, or use another method.
}
common-action = Action
common-session = Session
common-session-expires = Expires in
common-session-seconds = { $count ->
    [one] second
   *[other] seconds
}
common-session-time-left = Time left
common-session-ends = { $fixed ->
    [true] The session expires in { $duration }, even if you use it.
   *[false] The session expires in { $duration } if you do not use it.
}
common-device = { $browser } on { $system }
common-device-unknown = Unknown browser
# $begun is a date with a time, and $ends reads like “in 59 minutes”.
common-session-times = Signed in on { $begun }. The session expires { $ends }.
common-session-end = Revoke the session of { $device } at { $address }
common-end = Revoke

## Signing in and out.

signin-title = Sign in
signin-to-service = to continue to <strong>{ $service }</strong>
signin-email = Email address
signin-email-or-username = Email address or username
signin-password = Password
signin-remember = Stay signed in on this device
signin-with-passkey = Sign in with a passkey
signin-forgot = Can't sign in?
signin-ask-admin = Can't sign in? An administrator can give you a link to set a new password.
signin-new-here = New here? <signup>Sign up</signup>
signin-back = Back to sign-in
signin-no-match = { $has_usernames ->
    [true] The username and password don't match. Check both, or set a new password.
   *[false] The email address and password don't match. Check both, or set a new password.
}
signin-passkey-refused = This passkey was not accepted. It may have been removed from your account. Try again, or sign in with your password.
signin-directory-down = Your organization's directory cannot be reached right now. If your account comes from there, try again later.
signin-directory-password-expired = This password has expired or is temporary. Change it in your organization's directory, or ask your help desk. Then sign in with the new one.
signin-directory-restricted = Your organization lets this account sign in only at certain times or on certain computers. Ask your help desk.
signin-passkey-unconfirmed = This passkey is not confirmed yet. Sign in another way, and then open the link in the email about it.
signin-provider-unproved = { $provider } does not confirm your email address.
signin-connect-provider = { $can_sign_up ->
    [true] Sign in or sign up here once to connect your { $provider } account { $account }.
   *[false] Sign in here once to connect your { $provider } account { $account }.
}
signin-notice-password-set = Your password is set. Sign in with it.
signin-notice-second-step = Your password is set. Sign in with it, and then use your passkey, your app or a recovery code.
signin-notice-account-created = Your account has been created. You can sign in now.
signin-notice-expired = The sign-in took too long. Please start again.
signin-notice-link-shortened = Your link is too long to be kept. Open it again after you have signed in.
signin-for-link = Sign in to continue with the link from your email.
signin-for-new-email = To confirm your new email address, sign in with the old one. The new one works only afterwards.
signin-cookies-blocked = You are not signed in, because your browser did not keep the cookie. Allow cookies for this site, open it at { $url }, and sign in again.
signin-cookie-domain-refused = You are not signed in, because your browser refused the cookie for { $domain }. Sign in at { $url }. If you are already there, tell the people who run this site: browsers do not accept their sessions.domain setting.

signout-title = Sign out
signout-question = Sign out?
signout-asked-by = { $app } has asked to sign you out.
signout-as = You are signed in as { $email }. This also signs you out of the services that share this session.
signout-guest = This signs you out in this browser.
signout-stay = Stay signed in
signout-cancel = Cancel

## Signing up, forgotten passwords, and the pages that links in emails open.

signup-title = Sign up
signup-have-account = Have an account? <signin>Sign in</signin>
signup-needs-approval = An administrator must approve your new account before you can use it.
signup-enter-address = Enter your email address. We will send you an email to create your account.
signup-closed-title = Sign-up is closed
signup-closed-why = Only an administrator can create accounts here. Ask them if you need one.
signup-closed-home = Go to the home page
signup-create-title = Create your account
signup-invited-title = You are invited to { $name }
signup-link-sent = To continue, open the link that we have sent to this address.
signup-for = for <strong>{ $email }</strong>
signup-create = Create the account
signup-with-passkey = Use a passkey instead of a password
signup-first-name-missing = Please fill in all the fields.

waiting-title = Waiting for approval
waiting-for-service = Your account { $email } is ready. An administrator of { $name } must approve it before you can open { $service }.
waiting-for-apps = Your account { $email } is ready. An administrator of { $name } must approve it before you can open the apps.
waiting-mail = You will get an email when that is done.
waiting-support = To ask about it: <support>{ $label }</support>
waiting-check = Check again
waiting-account = Your account

enter-title = One more step
enter-needs-factor = This page needs a passkey or a code from an authenticator app.
enter-needs-factor-for = This page of { $service } needs a passkey or a code from an authenticator app.
enter-add-factor = Your account { $email } has neither yet. Add one, and then continue.
enter-unconfirmed = You have added one, but not confirmed it yet. Open the link in the email that we have sent to { $email }.
enter-bad-link = This link has an invalid value for { $name }. Open the page that you wanted again.
enter-to-security = Go to your sign-in methods

ask-verify-title = Confirm your email address
ask-verify-why = We will send you an email to confirm that this email address is yours.
ask-recover-why = Did you forget your password? We will send you an email to set a new one.
ask-recover-no-mail = An administrator can give you a link to set a new password, even if you lost your passkey or your phone.
ask-no-mail = An administrator can do this for you.
ask-send = Send the email

code-title = Check your inbox
code-sent = { $purpose ->
    [sign_up] We have sent an email to <strong>{ $email }</strong> to create your account.
    [recover] We have sent an email to <strong>{ $email }</strong> to set a new password.
    [change_email] We have sent an email to <strong>{ $email }</strong> to make this your email address.
    [confirm_factor] We have sent an email to <strong>{ $email }</strong> to confirm your new passkey or app.
   *[verify_email] We have sent an email to <strong>{ $email }</strong> to confirm that it is you.
}
code-sent-by-username = If an account has the username <strong>{ $name }</strong>, we have sent it an email to set a new password.
code-label = Code from the email
code-instead-of-link = Or enter the code from it
code-hint = { $digits } digits. If the email has no code, open its link.
code-continue = Continue
code-open-link = Open the link in it to continue.
code-delay = It can take a few minutes. Check your spam folder, too.
code-send-again = Send it again
code-wrong-address = Wrong email address? <again>Enter it again</again>
code-wrong-username = Wrong username? <again>Enter it again</again>
code-not-now = Not now
code-malformed = Enter the { $digits } digits from the email.
code-wrong = This code is wrong. Use the one from the newest email, or open its link.
code-expired = This code no longer works: it is valid for ten minutes, and only in the browser that asked for it. Open the link in the email, or ask for a new one.
code-used-up = This code was tried too often. Open the link in the email, or ask for a new one.
code-links-only = Too many wrong codes were entered. Open the link in the email instead.
code-unknown = This browser is not waiting for a code. If you asked for an email, open the link in it.
code-done-title = This step is done
code-done = The link or the code from the email to <strong>{ $email }</strong> was used.
code-done-sign-in = To continue in this browser, sign in.

link-confirm-title = { $purpose ->
    [change_email] Change your email address
   *[verify_email] Confirm your email address
}
link-confirm-why = { $purpose ->
    [change_email] From now on, you sign in with this email address.
   *[verify_email] This email address belongs to you. If you are changing your account, this also confirms that it is you. If you did not ask for the email, leave this page: someone else may have used this browser.
}
link-confirm-button = { $purpose ->
    [change_email] Change email address
   *[verify_email] Confirm email address
}
link-invalid-title = This link does not work
link-invalid-factor = It was already used, or the passkey or app that it confirms was removed or replaced.
link-invalid-factor-next = Your security page shows what you have.
link-invalid-security = Open the security page
link-invalid-why = It was already used, or it has expired. A newer link may have replaced it.
link-invalid-ask-again = Ask for a new one. If you have used it before, sign in instead.
link-invalid-next = If you have an account, sign in: perhaps everything is done. To get another link, repeat the step that sent you this one, or ask the person who invited you.
link-invalid-new = Get a new link
link-other-title = This link is for another account
link-other-as = You are signed in as <strong>{ $email }</strong>.
link-other-next = Sign out, then sign in to the account that this link belongs to. The link stays valid.

link-password-title = Set a password
link-password-effect = { $has_second_factor ->
    [true] This link works once. It revokes all other sessions and all tokens of this account. Then sign in with the new password, and use your passkey, your app or a recovery code.
   *[false] This link works once. It revokes all other sessions and all tokens of this account. Then you are signed in here.
}
link-password-button = Set password
link-admin-title = Create the first admin
link-admin-why = There is no admin yet. This account will be the first.
link-admin-has-account = If you have already signed up, enter the email address and password of your account.
link-admin-once = This link works once, and only while there is no admin.
link-admin-own-password = Password of your account
link-admin-become = Become the admin
link-admin-create = Create the admin account
link-admin-other-password = This email address already has an account with another password.

recover-title = Set a new password
recover-first-title = Choose your password
recover-welcome = Welcome to { $name }
recover-first-for = Choose a password for <strong>{ $email }</strong>
recover-effect = { $keeps_factor ->
    [true] This signs you out everywhere else and removes access tokens, passkeys and authenticator apps, except the one that you use here. You can add them again afterwards. However, some apps may keep you signed in.
   *[false] This signs you out everywhere else and removes access tokens, passkeys and authenticator apps. You can add them again afterwards. However, some apps may keep you signed in.
}
recover-codes-kept = Your recovery codes stay valid, unless you use one here. That removes all your passkeys, your app and the remaining codes, and turns off two-step verification.
recover-codes-removed = It also removes your recovery codes.
recover-new-password = New password
recover-code = Code
recover-code-hint = From your authenticator app, or one of your recovery codes.
recover-button = Set the password
recover-with-passkey = Set the password with your passkey
recover-use-code = Use a code instead
recover-use-passkey = Use a passkey instead of a code
recover-lost-all = Lost your device and your codes? An administrator can reset two-step verification.

## The second step of a sign-in, and confirming that it is you.

passkey-use = Use your passkey
passkey-needs-script = Passkeys need JavaScript, which is off in this browser.
passkey-known = This device already has a passkey for you.
factor-not-now = Not now

second-step-service = to continue to <strong>{ $service }</strong>
second-step-app-code = Code from your authenticator app
second-step-recovery-code = Recovery code
second-step-recovery-hint = You saved these codes when you set up two-step verification. Each one works once.
second-step-passkey = This account has a passkey. Your device asks for your fingerprint, your face or its PIN.
second-step-use-app = Use your authenticator app instead
second-step-no-codes = No codes left? An administrator can reset two-step verification.
second-step-lost = Lost your device? <recovery>Use a recovery code</recovery>
second-step-lost-without-codes = Lost your device? An administrator can reset two-step verification.
second-step-wrong-passkey = This passkey was not accepted. Try again, or use another method.
second-step-wrong-app-code = This code is wrong, or it was already used. An app shows a new one every 30 seconds.
second-step-wrong-recovery-code = This recovery code is wrong, or it was already used. Each one works once.

confirm-title = Confirm that it is you
confirm-to-continue = Confirm that it is you to continue
confirm-to-continue-to = Confirm that it is you to continue to { $service }
confirm-to-change-email = Confirm that it is you to change your email address
confirm-to-set-password = Confirm that it is you to set a new password
confirm-to-delete-account = Confirm that it is you to delete your account
confirm-to-add-app = Confirm that it is you to add an authenticator app
confirm-to-add-passkey = Confirm that it is you to add a passkey
confirm-to-remove-app = Confirm that it is you to remove your authenticator app
confirm-to-remove-passkey = Confirm that it is you to remove the passkey “{ $name }”
confirm-to-remove-lost = Confirm that it is you to remove what you lost
confirm-to-make-codes = Confirm that it is you to create new recovery codes
confirm-to-choose-second-step = { $demanded ->
    [true] Confirm that it is you to turn on two-step verification
   *[false] Confirm that it is you to turn off two-step verification
}
confirm-to-connect = Confirm that it is you to connect an external account
confirm-to-disconnect = Confirm that it is you to remove your { $provider } account
confirm-to-make-token = Confirm that it is you to create a token
confirm-to-make-key = Confirm that it is you to create a key
confirm-to-make-guest-link = Confirm that it is you to create a guest link
confirm-to-end-key = Confirm that it is you to revoke the key “{ $name }”
confirm-to-end-guest-link = Confirm that it is you to revoke the guest link “{ $name }”
confirm-to-end-token = Confirm that it is you to revoke the token “{ $name }”
confirm-to-invite = Confirm that it is you to invite someone
confirm-to-withdraw = Confirm that it is you to withdraw an invitation
confirm-to-change-group = Confirm that it is you to change the group
confirm-to-change-app = Confirm that it is you to change the app
confirm-to-change-access = Confirm that it is you to change access rules
confirm-to-change-settings = Confirm that it is you to change the settings
confirm-to-approve = Confirm that it is you to approve { $email }
confirm-to-disable = Confirm that it is you to disable { $email }
confirm-to-enable = Confirm that it is you to enable { $email }
confirm-to-make-admin = Confirm that it is you to make { $email } an admin
confirm-to-remove-admin = Confirm that it is you to take the admin role from { $email }
confirm-to-reset-factors = Confirm that it is you to remove the passkeys, the app and the codes of { $email }
confirm-to-sign-out-user = Confirm that it is you to sign out { $email }
confirm-to-recover-user = Confirm that it is you to let { $email } set a new password
confirm-to-delete-user = Confirm that it is you to delete { $email }
confirm-to-set-groups = Confirm that it is you to change the groups of { $email }
confirm-to-change-user = Confirm that it is you to change the account of { $email }
confirm-why = This protects { $email } if another person uses your browser.
confirm-code = Code from your authenticator app, or a recovery code
confirm-password = Password
confirm-continue = Continue
confirm-with-provider = Continue with { $provider }
confirm-by-mail = You can also confirm it with a link that we email to { $email }.
confirm-send-mail = Send the email
confirm-use-code = Confirm with the code
confirm-mailed = We have sent an email to { $email }. Open the link in it in this browser, and then continue here.
confirm-no-password = This account has no password yet. Ask an administrator for a link to set one, and then confirm with that password.
confirm-no-password-command = On the server, this command prints the link: <code>{ $command }</code>
confirm-wrong-password = This is not your password.
confirm-wrong-code = This code is wrong, or was already used.
confirm-wrong-passkey = This passkey was not accepted.

confirm-factor-title = { $step ->
    [true] Turn on two-step verification
   *[false] Confirm your passkey
}
confirm-factor-explained = { $step ->
    [true] From now on, signing in also needs the passkey or the app that you have just added. If you did not add one, someone else knows your password: leave this page, and change it.
   *[false] It then works as two factors, and is kept when you change your password. If you did not add one, someone else knows your password: leave this page, and change it.
}
confirm-factor-code = Code from your new app, or a new recovery code
confirm-factor-code-hint = Each code works once. If your app still shows the one that you entered before, wait for the next.
confirm-factor-submit = Confirm it
confirm-factor-with-passkey = Confirm with your new passkey

## Passwords, passkeys, authenticator apps and recovery codes of an account.

offer-title = Sign in faster next time
offer-explained = With a passkey, your fingerprint, your face or the PIN of this device signs you in. Your password keeps working.
offer-accept = Create a passkey
offer-effects = Create it only on a device of your own. It signs you out on your other devices once.
offer-confirm = Afterwards, open the link that we email to you. Until you do, the passkey is not confirmed, and a new password removes it.
offer-decline = No thanks, continue
offer-decline-to = No thanks, continue to { $service }

lost-title = Did you lose your device?
lost-codes-left = { $count ->
    [0] You signed in with your last recovery code.
    [one] You signed in with a recovery code. 1 code is left.
   *[other] You signed in with a recovery code. { $count } codes are left.
}
lost-choose = Choose what you lost, so that nobody else can use it.
lost-device = { $kind ->
    [passkey] Passkey <strong>{ $name }</strong>, added { $added }
   *[totp] <strong>Authenticator app</strong>, added { $added }
}
lost-replace = Replace it with a new passkey
lost-remove = Only remove it
lost-remove-hint = { $required ->
    [true] One passkey or app must stay. You can also <app>set up a new authenticator app</app>.
   *[false] If you only remove your last passkey or app, two-step verification is turned off. You can also <app>set up a new authenticator app</app>.
}
lost-nothing-chosen = First choose what you lost.
lost-nothing = I lost nothing, continue
lost-nothing-to = I lost nothing, continue to { $service }

security-title = Security
security-continue-to = Continue to { $service }
security-did-password = Your password has been changed, and your other sessions are signed out.
security-did-disconnected = Your password has been changed, and your other sessions are signed out. Your external accounts are disconnected: connect them again if you sign in with them. You get their groups back the next time you sign in with them.
security-did-added = You can sign in with it from now on. Your other sessions are signed out.
security-did-removed = It is removed, and your other sessions are signed out.
security-did-chosen = Your choice is saved, and your other sessions are signed out.
security-did-mail = We have sent you an email. Open the link in it to finish.
security-did-confirmed = It is confirmed, and active from now on.
security-did-confirm-nothing = There is nothing to confirm: what you added was removed.
security-did-shown = These codes were shown once. Create new ones if you did not save them.
security-did-proved = Thank you. Now enter the new password.
security-did-recovered = Your password is set. Your passkeys, your app and your recovery codes are removed, so two-step verification is off. Add a passkey or an app again.
security-did-expired = That took too long. Please start again.
security-factor-required = { $name } requires a second way to confirm who you are. Add a passkey or an authenticator app to continue.
security-mail-title = One step is left
security-mail-passkey = Your new passkey signs you in already. To keep it when your password changes, and to use it for two-step verification, open the link in the email to { $email }.
security-mail-second-step = Open the link in the email that we have sent to { $email }. What you added is active from then on, and your password alone is no longer enough.
security-mail-again = Send the email again
security-mail-missing = If no email arrives, ask an administrator for a link that sets a new password. What you add right afterwards is active at once.
security-next-title = Your next sign-in
security-next-plain = { $password ->
    [true] Your password is enough.
   *[false] You have no password and no passkey. Add one, so that you can always sign in here.
}
security-next-passkey = { $password ->
    [true] Use a passkey, or your password. Either one is enough.
   *[false] Use a passkey. Your other ways to sign in work without it.
}
security-next-demanded-passkey = { $app ->
    [true] A passkey is enough. After your password, you also need a passkey or a code from your app.
   *[false] A passkey is enough. Your password alone is not: on a device without a passkey, you also need a recovery code.
}
security-next-demanded-app = After your password, you need a code from your authenticator app.
security-step-on = Two-step verification on
security-step-off = Two-step verification off
security-step-explained = With two-step verification, someone who learns your password still cannot sign in. You then need a passkey or a recovery code on every device.
security-step-demand = Turn on two-step verification
security-step-end = Turn off two-step verification
security-step-end-question = Anyone who knows your password can then sign in with it alone. All your other sessions are signed out.
security-step-end-yes = Yes, turn it off
security-step-by-policy = { $name } requires two-step verification.
security-step-impossible = To use two-step verification, add and confirm a passkey or an authenticator app.
security-added = Added { $added }
security-added-used = Added { $added }, last used { $used }
security-unconfirmed = Not confirmed
security-remove = Remove
security-remove-yes = Yes, remove it
security-passkeys-title = Passkeys
security-passkeys-explained = Sign in with your fingerprint, your face or the PIN of your device. A passkey replaces the password and the code. It cannot be guessed, and fake pages cannot steal it.
security-passkey-add = Add a passkey
security-passkey-required = You need it here. To remove it, first add another passkey or an app.
security-passkey-remove-question = You can no longer sign in with this passkey. All your other sessions are signed out.
security-app-title = Authenticator app
security-app-explained = An app on your phone shows a new code every 30 seconds. You enter it after your password.
security-app-add = Add an authenticator app
security-app-move = Move to another app
security-app-required = You need it here. To remove it, first add a passkey.
security-app-remove-question = You can no longer sign in with codes from this app. All your other sessions are signed out.
security-codes-title = Recovery codes
security-codes-explained = If you lose your device, each of these codes replaces it once in two-step verification.
security-codes-few = Only a few of your codes are left. Create new ones before you need them.
security-codes-none = You have no codes. Create some before you need them.
security-codes-left = Codes left: { $count }, created { $made }
security-codes-new = Create new codes
security-codes-new-question = The codes that you have now stop working.
security-codes-new-yes = Yes, create new codes
security-providers-title = External accounts
security-providers-explained = Sign in with an account that you already have.
security-connected = Connected { $connected }
security-connected-used = Connected { $connected }, last used { $used }
security-provider-connect = Connect { $provider }
security-provider-remove-question = { $waiting ->
    [true] You can no longer sign in with this { $provider } account. All your other sessions are signed out, and sign-in methods that you have not yet confirmed by email are removed.
   *[false] You can no longer sign in with this { $provider } account. All your other sessions are signed out.
}
security-password-title = Password
security-password-explained = { $password ->
    [true] A new password signs out all your other sessions.
   *[false] You sign in without a password. If you set one, all your other sessions are signed out.
}
security-password-disconnects = It also disconnects your external accounts. You can connect them again afterwards. You get their groups back the next time you sign in with them.
security-password-removes = It also removes sign-in methods that you have not yet confirmed by email.
security-password-keeps = Your other passkeys stay: remove any that you do not know.
security-password-current = Current password
security-password-in-directory = Your password is the one in your organization's directory. Change it there.
security-password-new = New password
security-password-change = Change password
security-password-set = Set password
security-password-end-tokens = { $count ->
    [one] Also revoke my token, key or guest link: whoever uses it loses access
   *[other] Also revoke my { $count } tokens, keys and guest links: whoever uses them loses access
}
security-wrong-password = This is not your current password.

new-passkey-explained = Your device asks for your fingerprint, your face or its PIN. None of these leaves the device.
new-passkey-next-time = { $compulsory ->
    [true] Next time, the passkey signs you in. A password alone is not enough.
   *[false] Next time, the passkey signs you in. On other devices, you sign in as before.
}
new-passkey-name = Name
new-passkey-name-hint = Tells your passkeys apart, for example: phone
new-passkey-submit = Create the passkey
new-passkey-unsupported = If there is no button, this browser does not support passkeys. <app>Add an authenticator app instead</app>

new-app-next-time = From then on, you need a code from it after your password.
new-app-replaces = It replaces the app that you have now. The codes of that app stop working.
new-app-scan = Scan this code with an authenticator app. Many password managers can do this, too.
new-app-qr = QR code for your authenticator app
new-app-here = Is the app on this device? <open>Open it here</open>, or enter this key:
new-app-wait = Wait until your app shows the next code. If it shows none for this site, <again>start again</again>.
new-app-code = Code that the app shows now
new-app-submit = Add the app

recovery-codes-title = Your recovery codes
recovery-codes-explained = They replace a lost device in two-step verification. Each one works once. <strong>They are shown only now.</strong>
recovery-codes-owner = { $name }, { $email }
recovery-codes-save = Save them in your password manager, or print this page.
recovery-codes-wait = One step is left: open the link in the email that we have sent to { $email }.
recovery-codes-saved = I have saved them

## The other pages of one's own account.

account-title = Your account

account-tab-profile = Profile
account-tab-security = Security
account-tab-sessions = Sessions
account-tab-apps = Apps
account-tab-tokens = Tokens

account-home-welcome-name = Welcome, { $name }
account-home-welcome = Welcome
account-home-lead = You are signed in, on every server that shares this session.
account-home-waits = Your account is waiting for approval. You can open the services behind this sign-in once an administrator has approved it.
account-home-name = Name
account-home-email = Email
account-home-to-demo = To the demo

account-profile-waits = Your account is waiting for approval. You can use this page. You can open the services behind this sign-in once an administrator has approved your account.
account-profile-name = Name
account-profile-unsaved = You had to sign in again, so your name is not saved yet. Check it, then save it.
account-profile-save-names = Save name
account-profile-details = Details
account-profile-username-hint = You can sign in with it.
account-profile-fixed = An administrator can change this.
account-profile-in-directory = Your name and email address come from your organization's directory. Change them there.
account-profile-save-details = Save details

account-email = Email address
account-email-confirmed = Confirmed
account-email-unconfirmed = Not confirmed
account-email-confirm = This email address is not confirmed yet, so services do not see it. <send>Send an email to confirm it</send>
account-email-admin-confirms = Services see your email address once an administrator has confirmed that it is yours.
account-email-hint = { $mail ->
    [true] You sign in with it. We email you a link to confirm a new one.
   *[false] You sign in with it.
}
account-email-change = Change email address

account-data = Your data
account-data-hint = You have been a member since { $date }. The file contains your account’s data, but not the log of your activity. Services keep their own data.
account-data-download = Download your data

account-delete = Delete account
account-delete-question = This deletes your account, and revokes all your sessions and tokens. It cannot be undone.
account-delete-which = You are deleting the account { $email }.
account-delete-yes = Yes, delete my account

account-deleted = Your account is deleted
account-deleted-lead = You are signed out everywhere. However, some apps may keep you signed in. Services that you have used may keep data of their own: ask them to delete it.
account-deleted-to-start = Go to the start page

account-connect-title = Connect an account
account-connect-question = Connect your { $provider } account?
account-connect-effect = From now on, you can sign in to { $email } with it. Your other sessions are signed out. Continue only if this account at { $provider } is yours.
account-connect = Connect
account-connect-not-now = Not now

account-sessions = Where you are signed in
account-sessions-hint = Revoke any session that you do not recognize, then <change>change your password</change>.
account-sessions-short-for-roles = Accounts with a role, such as this one, always get a short session here, even with “Stay signed in on this device”.
account-sessions-current = This one
account-sessions-end-others = Revoke all others
account-sessions-end-question = This signs you out everywhere except here. However, some apps may keep you signed in.
account-sessions-end-yes = Yes, revoke them

account-apps-title = Connected apps
account-apps = Apps that know you
account-apps-none = No connected apps
account-apps-hint = You signed in to these apps with this account. If you revoke the access of an app, it may keep you signed in until its own session expires. You can sign in there again at any time.
account-apps-current = This session
account-apps-since = { $offline ->
    [true] Since { $date }, also while you are signed out
   *[false] Since { $date }
}
account-apps-receives = Receives
account-apps-end = Revoke the access of { $app }
account-apps-none-hint = Apps that you sign in to with this account appear here.

account-tokens = Your tokens
account-tokens-none = No tokens yet
account-tokens-new = { $kind ->
    [key] Your new key
    [guest_link] Your new guest link
   *[token] Your new token
}
account-tokens-copy = Copy it now: it is shown only once.
account-tokens-hint = Tokens let programs act for you without your password. A token is valid until it expires or you revoke it. When you change your password, you choose whether to revoke your tokens, too. Resetting it with a link revokes them.
account-tokens-until = For { $scopes }, until { $date }
account-tokens-endless = For { $scopes }, with no expiry date
account-tokens-used = Created { $created }, last used { $used }
account-tokens-unused = Created { $created }, never used
account-tokens-end = { $kind ->
    [key] Revoke the key { $name }
    [guest_link] Revoke the guest link { $name }
   *[token] Revoke the token { $name }
}
account-tokens-create-title = Create a token
account-tokens-name = Name
account-tokens-valid-for = Valid for
account-tokens-year = a year
account-tokens-never = until I revoke it
account-tokens-scopes = What may it do?
account-tokens-scope-profile = See who you are
account-tokens-scope-sessions = List and end your sessions
account-tokens-scope-admin = Act as an admin
account-tokens-scope-settings = Change settings, groups and apps
account-tokens-scope-people = Work with people's accounts, as far as your role allows
account-tokens-scope-read-settings = Read settings, groups and apps
account-tokens-scope-activity = Read the audit log
account-tokens-create = Create token

account-keys = Keys for apps
account-keys-hint = A key is for a phone app or a program that cannot show the sign-in page. It opens one app for you, and nothing else.
account-keys-how = If the program asks for a username and a password, enter any name, and this key as the password. If it lets you add a header, call it Sojourn-Token, with this key as its value.
account-keys-create-title = Create a key
account-keys-only = URL of the app
account-keys-only-hint = For example photos.example.com, or files.example.com/dav for only that part.
account-keys-name-hint = Where you use it, such as “My phone”.
account-keys-create = Create key

account-guest-links = Guest links
account-guest-links-hint = A guest link lets people without an account look at a page that you can open. When you revoke it, they lose access at once.
account-guest-links-how = Send it only to people who may see the page: anyone who has the link can use it.
account-guest-links-left = { $count ->
    [0] No uses left. Guests who have opened it still have access.
   *[other] { $count } of { $all } uses left
}
account-guest-links-create-title = Create a guest link
account-guest-links-url = URL of the page
account-guest-links-url-hint = Copy it from your browser. Guests can also open everything below it, such as /2026/may below /2026. What follows a ? or # does not limit them.
account-guest-links-also = Other parts of the app
account-guest-links-also-hint = If the page needs pictures or styles from elsewhere, name those parts, such as /assets /images.
account-guest-links-uses = How many times can it be used?
account-guest-links-uses-hint = Each use lets one browser in, until the link expires.
account-guest-links-name-hint = Guests do not see it.
account-guest-links-create = Create guest link

guest-title = A page was shared with you
guest-lead = This link lets you open a page at { $host } without an account, until { $date }.
guest-uses = { $count ->
    [one] It can be used one more time. Open it in the browser in which you want to see the page.
   *[other] It can be used { $count } more times.
}
guest-open = Open the page
guest-again = Have you used this link in this browser before? <page>Go straight to the page</page>
guest-used-title = This link is used up
guest-used-text = It cannot let another browser in. Ask the person who sent it for a new one.
guest-invalid-title = This link does not work
guest-invalid-text = It has expired, was revoked, or is incomplete. Ask the person who sent it for a new one.

account-did-details = Your details are saved.
account-did-names = Your name is saved.
account-did-address = Your email address was changed to { $email }.
account-did-email = Your email address is confirmed.
account-did-proved = Thank you. Now enter the new email address.
account-did-end-session = The session was revoked.
account-did-end-others = All your other sessions are signed out.
account-did-gone = The session was already signed out.
account-did-end-app = The app has no access to your account any more.
account-did-shown = A new token, key or guest link is shown for five minutes only. If you did not save it, revoke it and create a new one.
account-did-end-token = The token is no longer valid.
account-did-end-key = The key is no longer valid.
account-did-end-guest-link = The guest link is no longer valid, and its guests have lost access.

account-wrong-lifetime = Choose one of the times offered.

## The pages of administrators.

admin-history-deleted-admin = an admin whose account is deleted
admin-history-operator = a command on a node
admin-history-approved = Approved
admin-history-verified = Approved, and email address confirmed
admin-history-disabled = Disabled
admin-history-enabled = Enabled
admin-history-made-admin = Made an admin
admin-history-removed-admin = Admin rights removed
admin-history-reset-factors = Passkeys, apps and codes removed
admin-history-ended-sessions = All sessions ended
admin-history-ended-session = One session ended
admin-history-groups = Groups changed
admin-history-details = Details changed
admin-history-email = Email address changed
admin-history-password = Password set
admin-history-link = Link for a new password made

## The start page with the apps.

start-title = Apps
start-heading = Your apps
start-waiting = Your account is waiting for approval. You can open apps here once an administrator has approved it.
start-no-apps = There are no apps for your account yet.
start-how-to-add = Apps appear here when you <add>add them</add>, or when access rules name their hosts.

## Signing in to apps, and what a proxy shows instead of a service.

oauth-consent-title = Allow an app
oauth-consent-heading = Continue to { $app }?
oauth-consent-lead = { $app } wants to know who you are. You are signed in as <strong>{ $email }</strong>.
oauth-consent-receives = It receives:
oauth-consent-native = You continue in an app on this device. Allow it only if you have just started to sign in there.
oauth-consent-allow = Allow
oauth-consent-deny = Do not allow
oauth-consent-other-account = Not you? <other>Use another account</other>
oauth-scope-openid = An identifier of your account
oauth-scope-profile = Your name
oauth-scope-email = Your email address
oauth-scope-groups = Your groups
oauth-scope-offline = Access to this also after you sign out
oauth-refused-title = This app cannot sign you in
oauth-refused-text = The app that sent you here is not set up correctly. Tell the people who run it.
oauth-denied-title = Not allowed
oauth-denied-text = Your account has no access to { $app }.
oauth-denied-network = You cannot open { $app } from the network that you are using.
oauth-denied-hint = If you need access, ask an administrator.
oauth-denied-back = Back to { $app }
oauth-continue-at = You continue at { $host }.
oauth-departure-title = One moment
oauth-continue = Continue
oauth-continue-in-app = You continue in the app.
oauth-signed-out-title = You are signed out
oauth-signed-out-text = You are signed out here, and in the apps that use this session.
oauth-signed-out-no-way-back = You can close this page. For the people who run the app: { $why }
oauth-sign-in-again = Sign in again
oauth-request-too-long = The request of the app is too long.

## The device flow: people sign in to a command line or a television by typing its code here.

device-flow-title = Sign in on another device
device-flow-lead = Enter the code that the program or the device shows you.
device-flow-wrong-code = This code is wrong, has expired or was already used. Check it, or start again on the device.
device-flow-heading = Sign in to { $app } on another device?
device-flow-host = { $app } will be able to use <strong>{ $host }</strong> in your name.
device-flow-address = The request comes from the IP address <strong>{ $address }</strong>.
device-flow-other-address = Your browser has another IP address: { $address }. The device may be somewhere else.
device-flow-warning = <strong>Allow it only if you have just started this sign-in yourself.</strong> If somebody sent you the code, they would get access in your name.
device-flow-outside-network = { $app } cannot be used from the network of that device.
device-flow-cancel = Cancel this sign-in
device-flow-allowed-title = You have allowed the sign-in
device-flow-allowed-text = You can close this page and return to { $app }.
device-flow-denied-title = You have refused the sign-in
device-flow-denied-text = { $app } gets no access from this request. You can close this page.

## AI agents: programs such as Claude or Cursor that use a service in a person's name.

agent-consent-title = Allow an AI agent
# $service is a host name, such as tools.example.com.
agent-consent-heading = Let an AI agent use { $service }?
agent-consent-lead = The agent will act there in your name. You are signed in as <strong>{ $email }</strong>.
# A label above the URL of the service.
agent-consent-service = Service
# Follows that URL. For tools.example.com/mcp, it means tools.example.com/mcp/messages and the like.
agent-consent-service-hint = This includes the addresses below it.
# A label above a host name such as claude.ai, or above agent-on-device.
agent-consent-destination = Access goes to
agent-on-device = A program on this device
# A label above the name that the agent has chosen for itself.
agent-consent-name = The agent calls itself
agent-consent-name-hint = Nobody has checked this name.
# Shown in place of the name of an agent that has given none.
agent-unnamed = Unnamed agent
agent-consent-device-warning = Any program on this device can use this name. Allow it only if you have just asked an agent to connect.
# $host is a host name, such as claude.ai.
agent-consent-host-warning = Allow it only if you have just asked an agent at { $host } to connect.
# The link has the words of account-apps-title.
agent-consent-duration = The agent keeps its access after you sign out. You can revoke it at any time under <apps>Connected apps</apps>.

agent-refused-title = This agent cannot connect
# Details for the agent's developer follow, in English.
agent-refused-request = The agent that sent you here made a request that cannot be accepted. Try connecting again, or tell an administrator.
# $callback is a URL. A command for administrators follows, in English.
agent-refused-callback = The agent wants its access sent to { $callback }, which is not allowed here. If you trust this agent, ask an administrator to allow it.
# $service is a host name.
agent-refused-max-age = { $service } regularly asks people to confirm who they are. An agent cannot do that, so it cannot use this service.

# A heading on the page of connected apps.
agent-list-title = AI agents
agent-list-hint = Each of these agents can use one service in your name, even while you are signed out. The agents chose their own names.
# $service is a URL.
agent-list-service = Can use { $service }
# $date is a date with a time, and $host a host name such as claude.ai.
agent-list-allowed-host = Allowed on { $date } for { $host }
agent-list-allowed-device = Allowed on { $date } for a program on your device
# A button.
agent-revoke = Revoke
# The same button for screen readers. $name is the name of the agent, and $service a URL.
agent-revoke-label = Revoke the access of { $name } to { $service }
agent-revoked = The agent no longer has access.

proxy-signed-in-as = You are signed in as { $email }.
proxy-to-account = Your account
proxy-to-server = Your apps
proxy-other-account = Use another account
proxy-waiting-title = Waiting for approval
proxy-waiting-explanation = An administrator must approve your account before you can open this page.
proxy-waiting-for-app = An administrator must approve your account before you can open { $app }.
proxy-waiting-advice = Please wait for the approval, then load this page again.
proxy-forbidden-title = Not allowed
proxy-forbidden-explanation = You do not have access to this page.
proxy-forbidden-in-app = You do not have access to this page of { $app }.
proxy-forbidden-advice = If you need access, ask an administrator.
proxy-uncovered-explanation = Access to this page has not been set up, so nobody can open it.
proxy-uncovered-advice = Check the address. If it is correct, tell an administrator: the server’s log says what to do.
proxy-network-explanation = You cannot open this page from the network that you are using.
proxy-network-advice = Connect to the network or the VPN of your organization, then try again.
proxy-proof-required = This page needs a second factor or a recent sign-in.
proxy-proof-explanation = You must first confirm that it is you, so what you entered was not saved.
proxy-proof-advice = To keep what you entered, open the link in a new tab and confirm. Then go back in this tab, and send the form again.
proxy-sign-in-advice = You return here afterwards.
proxy-form-explanation = You are not signed in, so what you entered was not saved.
proxy-form-advice = To keep what you entered, open the link in a new tab and sign in. Then go back in this tab, and send the form again.
proxy-entry-title = Could not sign you in here
proxy-cookies-explanation = Your browser did not send the cookie that { $host } needs.
proxy-cookies-advice = Allow cookies for this site, and load this page again. If that does not help, tell the people who run it.
proxy-setup-explanation = You are signed in, but { $host } is not set up to accept that.
proxy-setup-advice = Please tell the people who run this site.
proxy-ambiguous-title = Ambiguous request
proxy-ambiguous-advice = Check the URL, or start from the home page of this site.
proxy-ambiguous-host = The host of this URL cannot be compared with an access rule.
proxy-ambiguous-path = The path of this URL is ambiguous, so access is denied.
proxy-upstream-down = { $app } cannot be reached right now.
proxy-upstream-busy = { $app } has too many requests right now.
proxy-upstream-slow = { $app } took too long to answer. Your request may or may not have been carried out.

## Error pages, and errors that any form can have.

error-invalid-credentials = Invalid credentials.
error-wait = Too many attempts. Please wait { $duration }.
error-not-signed-in = Not signed in.
error-invalid-token = The token is invalid or has expired.
error-proof-required = Confirm who you are, then try again.
error-rate-limited = Too many attempts. Try again in { $seconds } s.
error-store-full = The session store is full. Nothing was changed.
error-quota = Your sessions use as much memory as one IP address or account may. Nothing was changed. Store less, or sign out where you no longer need to be signed in.
error-cut-off = This server has lost its connection to the other servers. You cannot sign in, sign out or make changes until the connection is back.
error-outcome-unknown = It is unknown whether this was done. Check before you try again.
# $reason is a message for operators, in English.
error-starting = This server is starting: { $reason }.
error-internal = Internal error. Please report { $id } to the operator of this server.

error-page-to-start = Go to the start page
error-page-sign-in = Sign in
error-page-retry-in = Please try again in { $duration }.
error-page-retry-soon = Please try again in a moment.
error-link-title = This link does not work
error-link-explanation = It was already used, or it has expired.
error-link-advice = Ask the person who sent it for a new one.

# For each HTTP status: the title, what happened, and what to do.
error-400-title = Invalid request
error-400-explanation = The request has an invalid format.
error-400-advice = Go back and try again. If that does not help, clear the cookies of this site.
error-401-title = Please sign in
error-401-explanation = This page is for people who are signed in.
error-403-title = Not allowed
error-403-explanation = You do not have permission to do this.
error-403-advice = If you followed a link from another site, start from the home page of this site.
error-404-title = Page not found
error-404-explanation = There is no page at this URL. It may have moved, or the link was already used.
error-404-advice = Check the URL for mistakes.
error-405-title = Method not allowed
error-405-explanation = This URL does not support this request method.
error-413-title = Too large
error-413-explanation = The request is larger than this server accepts.
error-413-advice = Send less data.
error-415-title = Unsupported type
error-415-explanation = This page does not accept data of this type.
error-422-title = Invalid input
error-422-explanation = One of the values that you sent is not allowed.
error-422-advice = Go back and change it.
error-429-title = Too many attempts
error-429-explanation = There were too many attempts.
error-429-advice = Please wait a while and try again.
error-431-title = Too many cookies
error-431-explanation = Your browser sends too many cookies.
error-431-advice = Delete the cookies of this site and of the other sites of its domain.
error-503-title = Temporarily unavailable
error-503-explanation = This could not be done right now. Nothing was changed.
error-503-advice = Please try again later.
error-504-title = Unknown result
error-504-explanation = The server took too long. Your request may or may not have been carried out.
error-504-advice = Check before you try again.
error-4xx-title = Request refused
error-4xx-explanation = The server refused this request.
error-4xx-advice = Go back and try something else.
error-5xx-title = Server error
error-5xx-explanation = An internal error occurred. If it persists, tell the operator of this site.
error-5xx-advice = You can try again.

# Requests that reach no page.
error-cross-site = This was sent from another site.
error-public-url = This page was opened at a URL that does not match the server's public_url. Hint for the operator: set public_url to the URL that people see.
error-no-page = There is no page at this URL.
error-redirect = The return URL is invalid.
# $name and $reason are English words for operators.
error-not-done = Not done: { $reason }
error-not-found = { $kind ->
    [app] App not found.
    [connected-account] Connected account not found.
    [factor] Factor not found.
    [invitation] Invitation not found.
    [link] Link not found.
    [provider] Provider not found.
    [session] Session not found.
    [token] Token not found.
    [user] User not found.
   *[other] { $name } not found.
}
error-outdated-form-title = Another account is signed in
error-outdated-form-text = You are now signed in as { $email }. The page that you used was opened before that, so nothing was changed.
error-form-not-continued = This form cannot be continued.

## Why something was not done. The JSON API and the command line show these too, in English.

refusal-fields-missing = Please fill in all the fields.
refusal-done-already = This was done already, or your account has changed just now. Please check and try again.
refusal-account-changed = This account was changed just now. Please try again.
refusal-account-cookie = This also needs the account cookie that signing in sets. Sign in again to get one.
refusal-signup-needs-link = To sign up here, first ask for a link by email.
refusal-email-taken = There is already an account with this email address.
refusal-email-unchanged = This is already your email address.
refusal-email-change-needs-proof = First add and confirm a passkey or an app, or set a new password with a link from an email.
refusal-only-admin = You are the only administrator. Make someone else an administrator first.
refusal-login-unknown = No account has this username, and an email address must contain one @.
refusal-first-name-missing = Please enter your first name.
refusal-name-too-long = A name may have at most { $count } characters.
refusal-name-control = A name may not contain control characters.
refusal-username-missing = Please choose a username.
refusal-username-characters = A username may contain only the letters a to z, digits, dots, - and _.
refusal-username-first-sign = A username must not begin with a dot or -.
refusal-username-first-letter = A username must begin with a letter.
refusal-username-signs = Dots, - and _ must stand alone between letters or digits.
refusal-username-taken = This username is taken, or was another person's. Please choose another one.
refusal-username-too-long = A username may have at most { $count } characters.
refusal-attribute-fixed = Only an administrator can change this.
refusal-attribute-too-long = { $label } may have at most { $count } characters.
refusal-attribute-number = { $label } must be a number, such as 5 or 2.5.
refusal-attribute-boolean = { $label } must be yes or no.
refusal-attribute-list = { $label } must be a list with commas between its items.
refusal-attribute-json = { $label } must be valid JSON.
refusal-attribute-control = { $label } may not contain line breaks or control characters.
refusal-password-too-short = The password must have at least { $count } characters.
refusal-password-too-long = The password may be at most { $count } bytes long.
refusal-password-trivial = The password must not be one character repeated or a plain sequence.
refusal-password-common = This password is too common: attackers try it first.
refusal-password-known-words = The password must not be made of your email address or the name of this site.
refusal-password-site-name = This password is too easy to guess: it is the name of this site with little else.
refusal-password-wrong = The current password is wrong.
refusal-password-unchanged = The new password must differ from the current one.
refusal-password-changed = The password was changed just now. Please try again.
refusal-tokens-full = An account can have at most { $count } tokens, keys and guest links. Revoke one first.
refusal-token-name = Give it a name, so that you recognize it later.
refusal-logo = Choose an SVG, PNG, WebP or JPEG file of at most { $size } KiB.
refusal-settings-too-large = The settings would be too large. They may have { $settings } MiB, and all logos together { $logos } MiB.
refusal-settings-changed-again = This cannot be undone, because the setting { $key } has changed again. Undo the later change first.
refusal-settings-changed-meanwhile = The setting { $key } was changed to { $value } meanwhile. Nothing was saved; save again to replace it.
refusal-settings-secret-again = Another server needs the secret again. Enter { $key }, too.
refusal-settings-logo-unknown = { $key } names no logo that was uploaded. Upload the file instead.
refusal-settings-sign-in-again = Only an admin who has signed in after the change can confirm it.
refusal-settings-on-trial = An earlier change of the settings waits for its confirmation, and could not be undone after this one. Confirm or undo it first.
refusal-settings-for-operators = Only a command or a configuration file can change the settings of the audit log.
refusal-settings-locked = The settings are locked (settings.locked). Only commands and configuration files can change them.
refusal-settings-opens = This change would let more people in, so nothing was saved.
refusal-settings-empty-file = The configuration file names no cluster-wide setting, so it would remove all of them.
refusal-rule-no-client = { $target } names no app that uses OpenID Connect, so such a rule would protect nothing. For an app behind a proxy, name its host.
refusal-check-url = This is neither a URL, nor the name of an app with a URL or a callback.
refusal-app-name-taken = An app with this name exists already.
refusal-app-no-host = Access rules apply to the host of an app. Enter its URL first.
refusal-app-secrets = { $count ->
    [0] This app has no secret.
    [1] This app has no earlier secret to revoke.
   *[other] This app has two valid secrets already. Revoke the earlier one first.
}
refusal-group-members = { $count ->
    [one] The group still has a member. Take them out first.
   *[other] The group still has { $count } members. Take them out first.
}
refusal-group-in-rule = The rule for { $target } names this group. Change that rule first.
refusal-group-last = This is the last group that may open { $target }. Without it, every approved person could. Change or remove the rule instead.
refusal-token-scope-unknown = Scopes are profile, sessions, admin, settings and activity.
refusal-token-scope-missing = Choose at least one scope.
refusal-token-scope-role = A token with the scope { $scope } needs a role that this account does not have.
refusal-key-target = Enter the URL of one app, such as photos.example.com or files.example.com/dav.
refusal-key-targets = Name at most { $count } parts, all of the same app.
refusal-target-character = The path contains { $character }, which apps read in different ways. Rename the page, or name the folder above it.
refusal-target-ending = “{ $name }” ends with a dot or a blank, which some apps ignore. Rename it, or name the folder above it.
refusal-key-not-accepted = { $own ->
    [true] This app does not accept keys. Check the URL, or ask an admin to allow them.
   *[false] No access rule for this target has keys = true.
}
refusal-key-no-access = This account has no access to this URL.
refusal-key-needs-recent-proof = This URL asks everyone for a recent sign-in, so keys and guest links cannot open it.
refusal-key-needs-factor = { $own ->
    [true] This app asks for a passkey or a code. Open it once in this browser, and then try again.
   *[false] The access rule has factor = 2, but this account has no second factor.
}
refusal-guest-link-not-accepted = { $own ->
    [true] This page does not accept guest links. Check the URL, or ask an admin to allow them.
   *[false] The access rule for this URL lacks passes = true.
}
refusal-guest-link-destination = { $own ->
    [true] Guest links cannot lead to this URL. Check it, or ask an admin.
   *[false] Browsers may not be sent to this URL. It must use https, and web.redirect_domains must name its host and port.
}
refusal-guest-link-url = Enter the full URL of a page, such as https://photos.example.com/2026.
refusal-target-query = This URL would open other pages too, not only this one. If you want that, remove everything from the ? or # on.
refusal-guest-link-also = Begin each part with a slash, such as /assets.
refusal-guest-link-methods = Name HTTP methods, such as POST and PUT.
refusal-guest-link-lifetime = A guest link can be valid for at most { $count } days.
refusal-guest-link-uses = Enter a number of uses from 1 to { $count }.
refusal-token-lifetime = A token can be valid for at most { $count } days, or until it is revoked.
refusal-provider-unverified = The answer of { $label } could not be verified. Please try again.
refusal-provider-domain = Only { $label } accounts of { $domains } may sign in here.
refusal-provider-address = { $label } does not confirm your email address, and only addresses of { $domains } may sign in here. Verify it at { $label }, or ask an administrator.
refusal-provider-algorithm = { $label } signs its answers in a way that this site cannot check. Please tell an administrator.
refusal-confirm-otherwise = Confirm it with your password, a code or a passkey.
refusal-provider-cancelled = The sign-in with { $label } was cancelled.
refusal-provider-failed = { $label } could not sign you in. Please try again.
refusal-provider-not-connected = This { $label } account is not connected with your account here.
refusal-provider-not-asked = { $label } did not ask you to sign in again. Please sign out there.
refusal-provider-expired = This sign-in has expired, or it began in another browser or window. Please start again.
refusal-provider-use-mail = Go back, and let us send you an email instead.
refusal-provider-use-command = On the server, `sojourn user link { $email }` prints a link that sets a password.
refusal-provider-ask-admin = Ask an administrator for a link that sets a password, and confirm it with that.
refusal-provider-no-time = { $label } does not say when you signed in there, so it cannot confirm that it is you. { $help }
refusal-provider-other-user = This connection was started by another user. Please start again.
refusal-provider-only-way = This account is your only way to sign in. Set a password or add a passkey first.
refusal-invited-needs-link = You have an invitation. Open its link to create your account.
refusal-invited-other-address = The { $label } account { $account } does not have the invited email address. Switch accounts there, or choose a password here.
refusal-provider-taken = Another user has already connected this account.
refusal-providers-full = You have connected too many accounts. Remove one first.
refusal-directory-account = This account is managed in your organization's directory. Its password, name and email address can only be changed there, and only there can it be removed.
refusal-admins-only = This page is for administrators.
refusal-role-lacks-permission = Your role does not allow this. Ask an admin.
refusal-account-has-role = Only admins can change an account that has a role.
refusal-recovery-needs-mail = No mail server is configured, so the link cannot be emailed. Ask an admin to hand one over.
refusal-expiry-malformed = Enter a date such as 2030-01-31.
refusal-expiry-past = This date has passed. Choose a later one, or disable the account.
refusal-expiry-admin = The account of an admin cannot expire.
refusal-admin-exists = An admin already exists.
refusal-admin-has-factor = This account has a second factor, which this page does not ask for; `sojourn user admin` makes it an admin.
refusal-user-ambiguous = This is the id of one account and the email address of another.
refusal-approve-disabled = The account is disabled. Enable it first.
refusal-decline-approved = The account is already approved. Disable it instead.
refusal-own-account = You cannot do this to your own account; ask another admin.
# The command line shows the next four as they are. Pages add the capital and the full stop.
refusal-invited-exists = there is an account with this address already
refusal-account-disabled = this account is disabled; enable it first
refusal-groups-full = a user can be in at most { $count } groups
refusal-group-name = a group has 1 to { $count } ASCII characters and no comma
refusal-group-spelling = a group has only ASCII characters; for an LDAP group, write { $name }

# Email addresses and emails.
refusal-email-too-long = The email address is too long.
refusal-email-characters = The email address may contain only plain letters, digits and signs.
refusal-email-at = The email address must contain one @.
refusal-email-local-part = The part of the email address before the @ is not valid.
refusal-email-domain = The part of the email address after the @ is not valid.
refusal-mail-off = No email is sent here. Please ask an administrator for a link.
refusal-signup-by-invitation = Sign-up is by invitation only.
refusal-signup-closed = Sign-up is closed.
refusal-email-verified = Your email address is verified already.
refusal-link-other-account = This link is for another account. Sign out, and sign in to that account first.

# Passwords, codes and passkeys that people present or add.
refusal-app-code-missing = Please enter a code from your authenticator app, or a recovery code.
refusal-code-missing = Please enter a code.
refusal-password-missing = Please enter your password.
refusal-factor-missing = Please use your passkey, a code from your authenticator app, or a recovery code.
refusal-factors-full = An account can have at most { $count } passkeys and apps. Remove one first.
refusal-passkey-known = This passkey is registered already.
refusal-passkey-only-way = This passkey is your only way to sign in. Add another passkey or set a password first.
refusal-factor-needed = You need a second way to confirm who you are here. First add another one, then remove this one.
refusal-app-code-wrong = This code does not match. Enter the one that the app shows now.
refusal-recovery-codes-alone = Recovery codes replace a lost phone. First add and confirm an authenticator app or a passkey.
refusal-factor-added-already = This was added already. Recovery codes are shown only once: create new ones if you did not save them.
# $reason is a message for developers, in English.
refusal-passkey-unusable = This passkey cannot be used: { $reason }.
refusal-passkey-unconfirmed = This passkey is not confirmed.
refusal-code-not-pending = This code does not match what was added last. If you did not add it, someone else knows your password: change it.
refusal-passkey-not-pending = This passkey is not waiting for confirmation. If you did not add another one, someone else knows your password: change it.
refusal-second-step-impossible = First add and confirm a passkey or an authenticator app.
refusal-second-step-by-app = First remove your authenticator app.
refusal-second-step-by-policy = You need a second way to confirm who you are here.

## The demo pages.

demo-title = Craft Beer
demo-first-admin = This server has no admin yet. To become its admin, open the link that it printed when it started. For a new link, run { $command }
demo-first-admin-command = sojourn user link you@example.com
demo-mat-title = { $count ->
    [one] { $count } beer on the mat
   *[other] { $count } beers on the mat
}
demo-mat-ring = CRAFT BEER · ONE SESSION AT A TIME · CRAFT BEER · ONE SESSION AT A TIME ·
demo-in-glass = In your glass: { $beer }
demo-no-beer = No beer in this session yet.
demo-pour = Pour another
demo-counts = Your session counts every beer, whichever node answers.
demo-your-session = Your session
demo-signed-in = Signed in
demo-nobody = Nobody
demo-beers = Beers viewed
demo-beers-unit = in this session
demo-session = Session
demo-node = Answered by node
demo-no-session = None yet
demo-no-session-hint = Viewing pages creates no session. It starts with your first beer, or when you sign in.
demo-sign-in = Sign in
demo-sign-up = Sign up
demo-to-home = To your home page

## Dates and durations. Times are in UTC; a script shows them in the reader's zone.

time-date = { $day } { time-month } { $year }
# $hour and $minute have two digits. Keep “UTC”: the script finds times by it.
time-date-and-time = { $day } { time-month-short } { $year }, { $hour }:{ $minute } UTC
time-month = { $month ->
    [1] January
    [2] February
    [3] March
    [4] April
    [5] May
    [6] June
    [7] July
    [8] August
    [9] September
    [10] October
    [11] November
   *[12] December
}
time-month-short = { $month ->
    [1] Jan
    [2] Feb
    [3] Mar
    [4] Apr
    [5] May
    [6] Jun
    [7] Jul
    [8] Aug
    [9] Sep
    [10] Oct
    [11] Nov
   *[12] Dec
}
time-now = now
time-never = never
time-in = in { $duration }
# For example “1 hour 5 minutes”.
time-two-units = { $larger } { $smaller }
time-days = { $count ->
    [one] { $count } day
   *[other] { $count } days
}
time-hours = { $count ->
    [one] { $count } hour
   *[other] { $count } hours
}
time-minutes = { $count ->
    [one] { $count } minute
   *[other] { $count } minutes
}
time-seconds = { $count ->
    [one] { $count } second
   *[other] { $count } seconds
}

## Emails. Their texts contain no tags.

# $name is the operator's name for this site. Each email has a subject, says what happened, leads to
# its link, which the HTML part shows as a button, and may end with notes.
mail-link-lifetime = It works once, within { $lifetime }.
mail-link-address = If the button does not work, copy this link into your browser:
mail-code-lead = { $for_factor ->
    [true] Or enter this code on the Security page of your account, in the browser where you added it:
   *[false] Or enter this code on the page that asked for it:
}
mail-code-line = Code: { $code }
mail-code-note = The code works for ten minutes, and only on that page. Do not give it to anyone.
mail-help = Help: { $contact }

mail-test-subject = Test email from { $name }
mail-test-lead = You asked for this test. It has arrived, so { $name } can send email with the settings that you entered.
mail-test-button = Open { $name }

mail-sign-up-subject = Create your account at { $name }
mail-sign-up-lead = To create your account at { $name }, open this link:
mail-sign-up-button = Create my account
mail-sign-up-note = If you did not ask for an account, ignore this message. None is created.

mail-address-taken-subject = You already have an account at { $name }
mail-address-taken-event = Someone wanted to use this email address for an account at { $name }. It already has one, and nothing was changed.
mail-address-taken-lead = If it was you, sign in here:
mail-address-taken-button = Sign in
mail-address-taken-note = If you have forgotten the password, you can choose a new one there. If it was not you, ignore this message.

mail-verify-email-subject = Confirm your email address for { $name }
mail-verify-email-lead = To confirm that this is your email address, open this link in the browser in which you are signed in to { $name }:
mail-verify-email-button = Confirm my email address
mail-verify-email-effect = If you are changing your account, this also confirms that it is you.
mail-verify-email-note = If you did not ask for this, do not open the link. If you have an account at { $name }, someone may be using a browser in which you are signed in: sign out there.

mail-recover-subject = Choose a new password for { $name }
mail-recover-lead = To choose a new password for your account at { $name }, open this link:
mail-recover-button = Choose a new password
mail-recover-effect = A new password signs you out everywhere. It also removes your passkeys and your authenticator app, except the one that you use to confirm it. However, some apps may keep you signed in.
mail-recover-note = If you did not ask for it, ignore this message. Your password stays the same.
mail-recover-at-provider = Your account has no password, because you sign in with an account at another service. If you can no longer use that one, ask your help desk. Sign in here:
mail-recover-in-directory = Your password can only be changed in your organization's directory. Change it there, or ask your help desk. Then sign in here:

mail-no-account-subject = No account at { $name }
mail-no-account-event = Someone asked for a new password at { $name }, but no active account has this email address.
mail-no-account-lead = If it was you, perhaps you signed up with another email address. Try again with that one:
mail-no-account-button = Try another email address
mail-no-account-note = If it was not you, ignore this message.

mail-invite-subject = Your invitation to { $name }
mail-invite-lead = An administrator of { $name } has invited you to create an account there. Open this link:
mail-invited-lead = You are invited to { $name }, but have no account yet. To create it, open the link in your invitation. If you cannot find it, ask an administrator for a new one. Afterwards, sign in here:
mail-invite-button = Accept the invitation
mail-invite-note = If you do not know { $name }, ignore this message.

mail-allow-email-subject = Allow a new email address at { $name }
mail-allow-email-event = Someone who is signed in to your account at { $name } wants to change its email address.
mail-allow-email-lead = If it is you, open this link in that browser:
mail-allow-email-note = If it is not you, someone else knows your password: change it at once, and give nobody this link.

mail-change-email-subject = Confirm your new email address for { $name }
mail-change-email-lead = To use this email address for your account at { $name }, open this link in the browser in which you are signed in:
mail-change-email-button = Confirm my new email address
mail-change-email-effect = Until you confirm it, your old email address stays in use.
mail-change-email-note = If you have no account at { $name }, ignore this message.

mail-email-changed-subject = Your email address at { $name } was changed
mail-email-changed-event = The email address of your account at { $name } was changed. This message goes to the old and the new email address.
mail-email-changed-lead = If it was you, there is nothing to do. You can find your account here:
mail-email-changed-button = Open my account
mail-email-changed-note = If it was not you, someone else has access to your account. Contact the administrators of { $name } at once.

mail-new-device-subject = New sign-in to your account at { $name }
mail-new-device-event = Someone signed in to your account at { $name } from a new browser or device.
mail-new-device-lead = If it was you, there is nothing to do. If not, revoke that session here, and change your password:
mail-new-device-button = Check my sessions

mail-new-factor = { $is_passkey ->
    [true] A passkey was added to your account at { $name }.
   *[false] An authenticator app was added to your account at { $name }.
}
mail-new-factor-on-device = { $is_passkey ->
    [true] A passkey was added to your account at { $name }, from { $browser } on { $system }.
   *[false] An authenticator app was added to your account at { $name }, from { $browser } on { $system }.
}

mail-factor-added-subject = A new way to sign in to { $name }
mail-factor-added-event = An authenticator app, a passkey or an account at another provider was added to your account at { $name }.
mail-provider-connected = An external account was connected to your account at { $name }. It can now be used to sign in.
mail-factor-added-lead = If it was not you, remove it here, and change your password:
mail-factor-added-button = Check my account

mail-new-codes-subject = New recovery codes for { $name }
mail-new-codes-event = New recovery codes were created for your account at { $name }. Earlier codes no longer work.

mail-factor-removed-subject = A way to sign in to { $name } was removed
mail-factor-removed-event = An authenticator app, a passkey or an account at another provider was removed from your account at { $name }, or two-step verification was turned off.
mail-factor-removed-lead = If you did not do this, and did not ask an administrator for it, change your password here:
mail-factor-removed-button = Check my account

mail-removed-passkeys = Passkeys removed from your account: { $count }
mail-removed-app = An authenticator app was removed from your account.
mail-removed-codes = Your recovery codes were removed, and no longer work.
mail-removed-providers = External accounts disconnected from your account: { $count }
mail-removed-tokens = Your tokens, keys and guest links were revoked.
mail-second-step-off = Two-step verification was turned off.
mail-second-step-off-subject = Two-step verification at { $name } was turned off

mail-confirm-factor-subject = Confirm your new passkey or app at { $name }
mail-confirm-known-factor-subject = { $is_passkey ->
    [true] Confirm your new passkey at { $name }
   *[false] Confirm your new authenticator app at { $name }
}
mail-confirm-factor-event = An authenticator app or a passkey was added to your account at { $name }.
mail-confirm-factor-lead = It works as a second factor, and is kept when your password changes, only after you confirm it:
mail-confirm-factor-button = Confirm it
mail-confirm-factor-note = If you did not add anything, do not open the link. Someone else knows your password: change it at once.

mail-password-changed-subject = Your password at { $name } was changed
mail-password-changed-event = The password of your account at { $name } was changed.
mail-password-changed-lead = If it was not you, choose a new one here at once:
mail-password-changed-button = Choose a new password

mail-recovery-code-used-subject = A recovery code was used at { $name }
mail-recovery-code-used-event = Someone signed in to your account at { $name } with one of your recovery codes. Each code works once.
mail-recovery-code-used-lead = If it was not you, change your password and create new codes here:
mail-recovery-code-used-button = Check my account

mail-approved-subject = Your account at { $name } was approved
mail-approved-lead = An administrator has approved your account at { $name }. You can use it now:
mail-approved-button = Continue

mail-token-added-subject = A new token for your account at { $name }
mail-token-added-event = A token, a key or a guest link was created for your account at { $name }. With it, a program or a guest gets access without your password.
mail-token-added-lead = If it was not you, revoke it here, and change your password:
mail-token-added-button = Check my tokens

mail-welcome-subject = Your invitation to { $name }
mail-welcome-lead = An administrator of { $name } has created an account for you. To choose your password, open this link:
mail-welcome-button = Choose my password
mail-welcome-note = If you do not know { $name }, ignore this message.

mail-people-wait-subject = People are waiting for approval at { $name }
mail-people-wait-lead = People have signed up at { $name }, and cannot open any app until they are approved. Approve or decline them here:
mail-people-wait-button = See who is waiting
mail-people-wait-note = You get this message because you are an admin, and at most once a day.

mail-moved-subject = Your account at { $name } is ready
mail-moved-lead = An administrator has moved your account to { $name }. Sign in with this email address and the password that you had before:
mail-moved-button = Sign in
mail-moved-note = If you have forgotten the password, you can choose a new one there.

## Choosing a language.

# The label of a list of languages, and a heading on the account page.
language-label = Language
# What screen readers say for the switch at the bottom of each page. $language is a name such as “Deutsch”.
language-switch = Change language: { $language }
language-hint = Pages and emails use this language. Apps that you sign in to can use it, too.
# The first entry in the list of languages.
language-automatic = Same as the browser
# A button.
language-save = Save language
language-saved = Your language is saved.
language-unknown = This language is not available here.
# An entry in the list of what an app receives, like oauth-scope-profile.
language-scope = Your language
# The name of a passkey that its owner has not named.
passkey-unnamed = Passkey
