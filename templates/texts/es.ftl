### Spanish. Machine-translated from en.ftl; no native speaker has reviewed it.
### To correct a text, edit it here and open a pull request, or replace it in your own cluster: docs/users/branding.md#replace-a-text.
### Address: “tú”, neutral between Spain and Latin America. Terms: iniciar sesión (sign in), llave de acceso (passkey), verificación en dos pasos (second step), app de autenticación (authenticator app), código de recuperación (recovery code), token, clave de app (key), enlace de invitado (guest link), revocar (end), vincular (connect).

## What several pages share: the frame, fields and buttons.

common-password-hint = Al menos { $count } caracteres. Lo más importante es la longitud: usa varias palabras que solo tú combinarías.
common-or = { $first } o { $second }

common-skip = Saltar al contenido
common-menu-of = Menú de { $name }
common-menu-main = Principal
common-menu-home = Inicio
common-menu-apps = Apps
common-menu-account = Cuenta
common-menu-admin = Administración
common-menu-sign-out = Cerrar sesión
common-privacy = Privacidad
common-terms = Condiciones
common-maker = Sojourn
common-get-help = Obtener ayuda
common-optional = opcional
common-show-password = Mostrar la contraseña
common-first-name = Nombre
common-last-name = Apellidos
common-username = Nombre de usuario
common-username-hint = Los servicios lo muestran y te sirve para iniciar sesión. Hasta 20 letras, números, puntos, - y _.
common-code = Código
common-continue-with = Continuar con { $provider }
common-copied = Copiado
common-copy = Copiar
common-copy-all = Copiar todo
common-no-passkey = { $create ->
    [true] No se agregó ninguna llave de acceso. Vuelve a intentarlo o usa otro método.
   *[false] No se usó ninguna llave de acceso. Vuelve a intentarlo o usa otro método.
}
common-action = Acción
common-session = Sesión
common-session-expires = Vence en
common-session-seconds = { $count ->
    [one] segundo
   *[other] segundos
}
common-session-time-left = Tiempo restante
common-session-ends = { $fixed ->
    [true] La sesión se cerrará en { $duration }, aunque la uses.
   *[false] La sesión se cerrará en { $duration } si no la usas.
}
common-device = { $browser } en { $system }
common-device-unknown = Navegador desconocido
common-session-times = Iniciaste sesión el { $begun }. La sesión vence { $ends }.
common-session-end = Revocar la sesión de { $device } en { $address }
common-end = Revocar

## Signing in and out.

signin-title = Iniciar sesión
signin-to-service = para continuar a <strong>{ $service }</strong>
signin-email = Correo electrónico
signin-email-or-username = Correo electrónico o nombre de usuario
signin-password = Contraseña
signin-remember = Mantener la sesión iniciada en este dispositivo
signin-with-passkey = Iniciar sesión con llave de acceso
signin-forgot = ¿No puedes iniciar sesión?
signin-ask-admin = ¿No puedes iniciar sesión? Un administrador puede darte un enlace para establecer una contraseña nueva.
signin-new-here = ¿No tienes cuenta? <signup>Regístrate</signup>
signin-back = Volver al inicio de sesión
signin-no-match = { $has_usernames ->
    [true] El nombre de usuario y la contraseña no coinciden. Revisa ambos o establece una contraseña nueva.
   *[false] El correo y la contraseña no coinciden. Revisa ambos o establece una contraseña nueva.
}
signin-passkey-refused = No se aceptó esta llave de acceso. Puede que se haya quitado de tu cuenta. Vuelve a intentarlo o inicia sesión con tu contraseña.
signin-directory-down = No se puede acceder al directorio de tu organización en este momento. Si tu cuenta proviene de allí, inténtalo más tarde.
signin-directory-password-expired = Esta contraseña ha caducado o es temporal. Cámbiala en el directorio de tu organización o pide ayuda al soporte técnico. Luego inicia sesión con la nueva.
signin-directory-restricted = Tu organización solo permite iniciar sesión con esta cuenta a ciertas horas o en ciertos equipos. Pide ayuda al soporte técnico.
signin-passkey-unconfirmed = Esta llave de acceso aún no está confirmada. Inicia sesión de otra forma y luego abre el enlace del correo que recibiste sobre ella.
signin-provider-unproved = { $provider } no confirma tu dirección de correo.
signin-connect-provider = { $can_sign_up ->
    [true] Inicia sesión o regístrate aquí una vez para vincular tu cuenta de { $provider } { $account }.
   *[false] Inicia sesión aquí una vez para vincular tu cuenta de { $provider } { $account }.
}
signin-notice-password-set = Tu contraseña está lista. Inicia sesión con ella.
signin-notice-second-step = Tu contraseña está lista. Inicia sesión con ella y luego usa tu llave de acceso, tu app o un código de recuperación.
signin-notice-account-created = Se creó tu cuenta. Ya puedes iniciar sesión.
signin-notice-expired = El inicio de sesión tardó demasiado. Empieza de nuevo.
signin-notice-link-shortened = Tu enlace es demasiado largo para conservarlo. Vuelve a abrirlo después de iniciar sesión.
signin-for-link = Inicia sesión para continuar con el enlace de tu correo.
signin-for-new-email = Para confirmar tu nueva dirección de correo, inicia sesión con la anterior. La nueva solo funcionará después.
signin-cookies-blocked = No se inició la sesión porque tu navegador no guardó la cookie. Permite las cookies de este sitio, ábrelo en { $url } y vuelve a iniciar sesión.
signin-cookie-domain-refused = No se inició la sesión porque tu navegador rechazó la cookie de { $domain }. Inicia sesión en { $url }. Si ya estás ahí, avisa a los responsables de este sitio: los navegadores no aceptan su ajuste sessions.domain.

signout-title = Cerrar sesión
signout-question = ¿Cerrar sesión?
signout-asked-by = { $app } solicitó cerrar tu sesión.
signout-as = Iniciaste sesión como { $email }. Al cerrar la sesión, también se cierra en los servicios que la comparten.
signout-guest = Se cerrará la sesión de este navegador.
signout-stay = Mantener la sesión
signout-cancel = Cancelar

## Signing up, forgotten passwords, and the pages that links in mails open.

signup-title = Registrarse
signup-have-account = ¿Ya tienes cuenta? <signin>Inicia sesión</signin>
signup-needs-approval = Un administrador debe aprobar tu nueva cuenta antes de que puedas usarla.
signup-enter-address = Escribe tu dirección. Te enviaremos un correo para crear tu cuenta.
signup-closed-title = El registro está cerrado
signup-closed-why = Aquí solo un administrador puede crear cuentas. Si necesitas una, pídesela.
signup-closed-home = Ir a la página de inicio
signup-create-title = Crea tu cuenta
signup-invited-title = Tienes una invitación a { $name }
signup-link-sent = Para continuar, abre el enlace que hemos enviado a esta dirección.
signup-for = para <strong>{ $email }</strong>
signup-create = Crear la cuenta
signup-with-passkey = Usar llave de acceso en vez de contraseña
signup-first-name-missing = Completa todos los campos.

waiting-title = Pendiente de aprobación
waiting-for-service = Tu cuenta { $email } está lista. Un administrador de { $name } debe aprobarla antes de que puedas abrir { $service }.
waiting-for-apps = Tu cuenta { $email } está lista. Un administrador de { $name } debe aprobarla antes de que puedas abrir las apps.
waiting-mail = Recibirás un correo cuando se apruebe.
waiting-support = Si tienes preguntas: <support>{ $label }</support>
waiting-check = Volver a comprobar
waiting-account = Tu cuenta

enter-title = Un paso más
enter-needs-factor = Esta página requiere una llave de acceso o un código de una app de autenticación.
enter-needs-factor-for = Esta página de { $service } requiere una llave de acceso o un código de una app de autenticación.
enter-add-factor = Tu cuenta { $email } aún no tiene ninguna de las dos. Agrega una y luego continúa.
enter-unconfirmed = Agregaste una, pero aún no la has confirmado. Abre el enlace del correo que enviamos a { $email }.
enter-bad-link = Este enlace tiene un valor no válido para { $name }. Vuelve a abrir la página que buscabas.
enter-to-security = Ir a tus métodos de inicio de sesión

ask-verify-title = Confirma tu dirección
ask-verify-why = Te enviaremos un correo para comprobar que la dirección es tuya.
ask-recover-why = ¿Olvidaste tu contraseña? Te enviaremos un correo para establecer una nueva.
ask-recover-no-mail = Un administrador puede darte un enlace para establecer una contraseña nueva, incluso si perdiste tu llave de acceso o tu teléfono.
ask-no-mail = Un administrador puede hacerlo por ti.
ask-send = Enviar el correo

code-title = Revisa tu correo
code-sent = { $purpose ->
    [sign_up] Enviamos un correo a <strong>{ $email }</strong> para crear tu cuenta.
    [recover] Enviamos un correo a <strong>{ $email }</strong> para establecer una contraseña nueva.
    [change_email] Enviamos un correo a <strong>{ $email }</strong> para que pase a ser tu dirección.
    [confirm_factor] Enviamos un correo a <strong>{ $email }</strong> para confirmar tu nueva llave de acceso o app.
   *[verify_email] Enviamos un correo a <strong>{ $email }</strong> para confirmar que eres tú.
}
code-sent-by-username = Si hay una cuenta con el nombre de usuario <strong>{ $name }</strong>, hemos enviado un correo a su dirección para establecer una contraseña nueva.
code-label = Código del correo
code-instead-of-link = O escribe el código que contiene
code-hint = { $digits } dígitos. Si el correo no tiene código, abre su enlace.
code-continue = Continuar
code-open-link = Abre el enlace que contiene para continuar.
code-delay = Puede tardar unos minutos. Revisa también la carpeta de spam.
code-send-again = Volver a enviar
code-wrong-address = ¿Dirección incorrecta? <again>Vuelve a escribirla</again>
code-wrong-username = ¿Nombre de usuario incorrecto? <again>Vuelve a escribirlo</again>
code-not-now = Ahora no
code-malformed = Escribe los { $digits } dígitos del correo.
code-wrong = Este código es incorrecto. Usa el del correo más reciente o abre su enlace.
code-expired = Este código ya no funciona: es válido durante diez minutos y solo en el navegador que lo pidió. Abre el enlace del correo o pide uno nuevo.
code-used-up = Este código se probó demasiadas veces. Abre el enlace del correo o pide uno nuevo.
code-links-only = Se escribieron demasiados códigos incorrectos. En su lugar, abre el enlace del correo.
code-unknown = Este navegador no espera ningún código. Si pediste un correo, abre el enlace que contiene.
code-done-title = Este paso está completado
code-done = Ya se usó el enlace o el código del correo enviado a <strong>{ $email }</strong>.
code-done-sign-in = Para continuar en este navegador, inicia sesión.

link-confirm-title = { $purpose ->
    [change_email] Cambia tu dirección
   *[verify_email] Confirma tu dirección
}
link-confirm-why = { $purpose ->
    [change_email] A partir de ahora, iniciarás sesión con esta dirección.
   *[verify_email] Esta dirección te pertenece. Si estás haciendo cambios en tu cuenta, esto también confirma que eres tú. Si no pediste el correo, sal de esta página: puede que otra persona haya usado este navegador.
}
link-confirm-button = { $purpose ->
    [change_email] Cambiar la dirección
   *[verify_email] Confirmar la dirección
}
link-invalid-title = Este enlace no funciona
link-invalid-factor = Ya se usó, o la llave de acceso o la app que confirma se quitó o se reemplazó.
link-invalid-factor-next = En tu página Seguridad puedes ver qué métodos tienes.
link-invalid-security = Abrir la página Seguridad
link-invalid-why = Ya se usó o venció. Puede que lo haya reemplazado un enlace más reciente.
link-invalid-ask-again = Pide uno nuevo. Si ya lo usaste, basta con que inicies sesión.
link-invalid-next = Si tienes una cuenta, inicia sesión: puede que ya esté todo listo. Para obtener otro enlace, repite el paso con el que recibiste este o pídeselo a la persona que te invitó.
link-invalid-new = Obtener un enlace nuevo
link-other-title = Este enlace es para otra cuenta
link-other-as = Iniciaste sesión como <strong>{ $email }</strong>.
link-other-next = Cierra la sesión y luego iníciala con la cuenta a la que pertenece este enlace. El enlace sigue siendo válido.

link-password-title = Establece una contraseña
link-password-effect = { $has_second_factor ->
    [true] Este enlace funciona una sola vez. Al usarlo, se revocan todas las demás sesiones y todos los tokens de esta cuenta. Después, inicia sesión con la contraseña nueva y usa tu llave de acceso, tu app o un código de recuperación.
   *[false] Este enlace funciona una sola vez. Al usarlo, se revocan todas las demás sesiones y todos los tokens de esta cuenta. Después, se iniciará tu sesión aquí.
}
link-password-button = Establecer contraseña
link-admin-title = Crea el primer administrador
link-admin-why = Aún no hay ningún administrador. Esta cuenta será la primera con ese rol.
link-admin-has-account = Si ya te registraste, escribe la dirección y la contraseña de tu cuenta.
link-admin-once = Este enlace funciona una sola vez, y solo mientras no haya ningún administrador.
link-admin-own-password = Contraseña de tu cuenta
link-admin-become = Asumir la administración
link-admin-create = Crear cuenta de administrador
link-admin-other-password = Esta dirección ya tiene una cuenta con otra contraseña.

recover-title = Establece una contraseña nueva
recover-first-title = Elige tu contraseña
recover-welcome = Te damos la bienvenida a { $name }
recover-first-for = Elige una contraseña para <strong>{ $email }</strong>
recover-effect = { $keeps_factor ->
    [true] Se cerrarán todas las demás sesiones y se quitarán los tokens de acceso, las llaves de acceso y las apps de autenticación, excepto la que uses aquí. Podrás volver a agregarlos después. Sin embargo, algunas apps pueden mantener tu sesión abierta.
   *[false] Se cerrarán todas las demás sesiones y se quitarán los tokens de acceso, las llaves de acceso y las apps de autenticación. Podrás volver a agregarlos después. Sin embargo, algunas apps pueden mantener tu sesión abierta.
}
recover-codes-kept = Tus códigos de recuperación seguirán siendo válidos, a menos que uses uno aquí. En ese caso se quitarán todas tus llaves de acceso, tu app y los códigos restantes, y se desactivará la verificación en dos pasos.
recover-codes-removed = También se quitarán tus códigos de recuperación.
recover-new-password = Contraseña nueva
recover-code = Código
recover-code-hint = El de tu app de autenticación o uno de tus códigos de recuperación.
recover-button = Establecer contraseña
recover-with-passkey = Establecer contraseña con tu llave de acceso
recover-use-code = Usar un código en su lugar
recover-use-passkey = Usar llave de acceso en vez de código
recover-lost-all = ¿Perdiste tu dispositivo y tus códigos? Un administrador puede restablecer la verificación en dos pasos.

## The second step of a sign-in, and confirming that it is you.

passkey-use = Usar tu llave de acceso
passkey-needs-script = Las llaves de acceso necesitan JavaScript, que está desactivado en este navegador.
passkey-known = Este dispositivo ya tiene una llave de acceso tuya.
factor-not-now = Ahora no

second-step-service = para continuar a <strong>{ $service }</strong>
second-step-app-code = Código de tu app de autenticación
second-step-recovery-code = Código de recuperación
second-step-recovery-hint = Guardaste estos códigos al configurar la verificación en dos pasos. Cada uno funciona una sola vez.
second-step-passkey = Esta cuenta tiene una llave de acceso. Tu dispositivo te pedirá tu huella, tu rostro o su PIN.
second-step-use-app = Usar tu app de autenticación en su lugar
second-step-no-codes = ¿No te quedan códigos? Un administrador puede restablecer la verificación en dos pasos.
second-step-lost = ¿Perdiste tu dispositivo? <recovery>Usa un código de recuperación</recovery>
second-step-lost-without-codes = ¿Perdiste tu dispositivo? Un administrador puede restablecer la verificación en dos pasos.
second-step-wrong-passkey = No se aceptó esta llave de acceso. Vuelve a intentarlo o usa otro método.
second-step-wrong-app-code = Este código es incorrecto o ya se usó. La app muestra uno nuevo cada 30 segundos.
second-step-wrong-recovery-code = Este código de recuperación es incorrecto o ya se usó. Cada uno funciona una sola vez.

confirm-title = Confirma que eres tú
confirm-to-continue = Confirma que eres tú para continuar
confirm-to-continue-to = Confirma que eres tú para continuar a { $service }
confirm-to-change-email = Confirma que eres tú para cambiar tu dirección de correo
confirm-to-set-password = Confirma que eres tú para establecer una contraseña nueva
confirm-to-delete-account = Confirma que eres tú para eliminar tu cuenta
confirm-to-add-app = Confirma que eres tú para agregar una app de autenticación
confirm-to-add-passkey = Confirma que eres tú para agregar una llave de acceso
confirm-to-remove-app = Confirma que eres tú para quitar tu app de autenticación
confirm-to-remove-passkey = Confirma que eres tú para quitar la llave de acceso “{ $name }”
confirm-to-remove-lost = Confirma que eres tú para quitar lo que perdiste
confirm-to-make-codes = Confirma que eres tú para crear nuevos códigos de recuperación
confirm-to-choose-second-step = { $demanded ->
    [true] Confirma que eres tú para activar la verificación en dos pasos
   *[false] Confirma que eres tú para desactivar la verificación en dos pasos
}
confirm-to-connect = Confirma que eres tú para vincular una cuenta externa
confirm-to-disconnect = Confirma que eres tú para desvincular tu cuenta de { $provider }
confirm-to-make-token = Confirma que eres tú para crear un token
confirm-to-make-key = Confirma que eres tú para crear una clave de app
confirm-to-make-guest-link = Confirma que eres tú para crear un enlace de invitado
confirm-to-end-key = Confirma que eres tú para revocar la clave de app “{ $name }”
confirm-to-end-guest-link = Confirma que eres tú para revocar el enlace de invitado “{ $name }”
confirm-to-end-token = Confirma que eres tú para revocar el token “{ $name }”
confirm-to-invite = Confirma que eres tú para invitar a alguien
confirm-to-withdraw = Confirma que eres tú para retirar una invitación
confirm-to-change-group = Confirma que eres tú para modificar el grupo
confirm-to-change-app = Confirma que eres tú para modificar la app
confirm-to-change-access = Confirma que eres tú para cambiar las reglas de acceso
confirm-to-change-settings = Confirma que eres tú para cambiar los ajustes
confirm-to-approve = Confirma que eres tú para aprobar a { $email }
confirm-to-disable = Confirma que eres tú para desactivar la cuenta { $email }
confirm-to-enable = Confirma que eres tú para activar la cuenta { $email }
confirm-to-make-admin = Confirma que eres tú para dar el rol de administrador a { $email }
confirm-to-remove-admin = Confirma que eres tú para quitar el rol de administrador a { $email }
confirm-to-reset-factors = Confirma que eres tú para quitar las llaves de acceso, la app y los códigos de { $email }
confirm-to-sign-out-user = Confirma que eres tú para cerrar la sesión de { $email }
confirm-to-recover-user = Confirma que eres tú para permitir que { $email } establezca una contraseña nueva
confirm-to-delete-user = Confirma que eres tú para eliminar la cuenta { $email }
confirm-to-set-groups = Confirma que eres tú para cambiar los grupos de { $email }
confirm-to-change-user = Confirma que eres tú para modificar la cuenta de { $email }
confirm-why = Esto protege la cuenta { $email } si otra persona usa tu navegador.
confirm-code = Código de tu app de autenticación o código de recuperación
confirm-password = Contraseña
confirm-continue = Continuar
confirm-with-provider = Continuar con { $provider }
confirm-by-mail = También puedes confirmarlo con un enlace enviado por correo a { $email }.
confirm-send-mail = Enviar el correo
confirm-use-code = Confirmar con el código
confirm-mailed = Enviamos un correo a { $email }. Abre su enlace en este navegador y luego continúa aquí.
confirm-no-password = Esta cuenta aún no tiene contraseña. Establece una con un enlace que te dé un administrador y úsala para confirmar que eres tú.
confirm-no-password-command = En el servidor, este comando muestra el enlace: <code>{ $command }</code>
confirm-wrong-password = Esta no es tu contraseña.
confirm-wrong-code = Este código es incorrecto o ya se usó.
confirm-wrong-passkey = No se aceptó esta llave de acceso.

confirm-factor-title = { $step ->
    [true] Activa la verificación en dos pasos
   *[false] Confirma tu llave de acceso
}
confirm-factor-explained = { $step ->
    [true] A partir de ahora, para iniciar sesión también necesitarás la llave de acceso o la app que acabas de agregar. Si no agregaste ninguna, otra persona conoce tu contraseña: sal de esta página y cambia la contraseña.
   *[false] Así contará como dos factores y se conservará cuando cambies tu contraseña. Si no agregaste ninguna, otra persona conoce tu contraseña: sal de esta página y cambia la contraseña.
}
confirm-factor-code = Código de tu nueva app o un nuevo código de recuperación
confirm-factor-code-hint = Cada código funciona una sola vez. Si tu app aún muestra el que ya usaste, espera al siguiente.
confirm-factor-submit = Confirmar
confirm-factor-with-passkey = Confirmar con tu nueva llave de acceso

## Passwords, passkeys, authenticator apps and recovery codes of an account.

offer-title = Inicia sesión más rápido la próxima vez
offer-explained = Con una llave de acceso, inicias sesión con tu huella, tu rostro o el PIN de este dispositivo. Tu contraseña seguirá funcionando.
offer-accept = Crear una llave de acceso
offer-effects = Créala solo en un dispositivo que sea tuyo. Al crearla, se cerrará tu sesión en tus otros dispositivos, solo esta vez.
offer-confirm = Después, abre el enlace que te enviaremos por correo. Hasta entonces, la llave de acceso no estará confirmada y se quitará si se establece una contraseña nueva.
offer-decline = No, gracias, continuar
offer-decline-to = No, gracias, continuar a { $service }

lost-title = ¿Perdiste tu dispositivo?
lost-codes-left = { $count ->
    [0] Iniciaste sesión con tu último código de recuperación.
    [one] Iniciaste sesión con un código de recuperación. Queda 1 código.
   *[other] Iniciaste sesión con un código de recuperación. Quedan { $count } códigos.
}
lost-choose = Elige lo que perdiste para que nadie más pueda usarlo.
lost-device = { $kind ->
    [passkey] Llave de acceso <strong>{ $name }</strong>, agregada el { $added }
   *[totp] <strong>App de autenticación</strong>, agregada el { $added }
}
lost-replace = Reemplazar por una nueva llave de acceso
lost-remove = Solo quitar
lost-remove-hint = { $required ->
    [true] Debe quedar una llave de acceso o una app. También puedes <app>configurar una nueva app de autenticación</app>.
   *[false] Si quitas tu última llave de acceso o app sin reemplazarla, se desactivará la verificación en dos pasos. También puedes <app>configurar una nueva app de autenticación</app>.
}
lost-nothing-chosen = Primero elige lo que perdiste.
lost-nothing = No perdí nada, continuar
lost-nothing-to = No perdí nada, continuar a { $service }

security-title = Seguridad
security-continue-to = Continuar a { $service }
security-did-password = Se cambió tu contraseña y se cerraron tus otras sesiones.
security-did-disconnected = Se cambió tu contraseña y se cerraron tus otras sesiones. Tus cuentas externas se desvincularon: vuelve a vincularlas si las usas para iniciar sesión. Los grupos que provienen de ellas se recuperarán la próxima vez que inicies sesión con ellas.
security-did-added = Ya puedes iniciar sesión con este método. Se cerraron tus otras sesiones.
security-did-removed = Se quitó este método y se cerraron tus otras sesiones.
security-did-chosen = Se guardó tu elección y se cerraron tus otras sesiones.
security-did-mail = Te enviamos un correo. Abre su enlace para terminar.
security-did-confirmed = Este método está confirmado y es válido a partir de ahora.
security-did-confirm-nothing = No hay nada que confirmar: lo que agregaste se quitó.
security-did-shown = Estos códigos se mostraron una sola vez. Crea otros nuevos si no los guardaste.
security-did-proved = Gracias. Ahora escribe la contraseña nueva.
security-did-recovered = Tu contraseña está establecida. Se quitaron tus llaves de acceso, tu app y tus códigos de recuperación, así que la verificación en dos pasos está desactivada. Vuelve a agregar una llave de acceso o una app.
security-did-expired = Pasó demasiado tiempo. Empieza de nuevo.
security-factor-required = { $name } exige un segundo método para confirmar que eres tú. Agrega una llave de acceso o una app de autenticación para continuar.
security-mail-title = Falta un paso
security-mail-passkey = Ya puedes iniciar sesión con tu nueva llave de acceso. Para conservarla cuando cambie tu contraseña y usarla en la verificación en dos pasos, abre el enlace del correo enviado a { $email }.
security-mail-second-step = Abre el enlace del correo que enviamos a { $email }. A partir de ese momento, lo que agregaste será válido y tu contraseña ya no bastará por sí sola.
security-mail-again = Volver a enviar el correo
security-mail-missing = Si no llega ningún correo, pide a un administrador un enlace para establecer una contraseña nueva. Lo que agregues justo después será válido de inmediato.
security-next-title = Tu próximo inicio de sesión
security-next-plain = { $password ->
    [true] Basta con tu contraseña.
   *[false] No tienes contraseña ni llave de acceso. Agrega una de las dos para poder iniciar sesión aquí siempre.
}
security-next-passkey = { $password ->
    [true] Usa una llave de acceso o tu contraseña. Basta con una de las dos.
   *[false] Usa una llave de acceso. Tus otros métodos de inicio de sesión funcionan sin ella.
}
security-next-demanded-passkey = { $app ->
    [true] Basta con una llave de acceso. Después de tu contraseña, necesitas además una llave de acceso o un código de tu app.
   *[false] Basta con una llave de acceso. Tu contraseña no basta por sí sola: en un dispositivo sin llave de acceso, necesitas además un código de recuperación.
}
security-next-demanded-app = Después de tu contraseña, necesitas un código de tu app de autenticación.
security-step-on = Verificación en dos pasos activada
security-step-off = Verificación en dos pasos desactivada
security-step-explained = Con la verificación en dos pasos, aunque alguien descubra tu contraseña, no podrá iniciar sesión. Necesitarás una llave de acceso o un código de recuperación en cada dispositivo.
security-step-demand = Activar verificación en dos pasos
security-step-end = Desactivar verificación en dos pasos
security-step-end-question = Bastará con tu contraseña para que inicies sesión tú o cualquier otra persona que la conozca. Se cerrarán todas tus otras sesiones.
security-step-end-yes = Sí, desactivar
security-step-by-policy = { $name } exige la verificación en dos pasos.
security-step-impossible = Para usar la verificación en dos pasos después de la contraseña, agrega y confirma una llave de acceso o una app de autenticación.
security-added = Agregada el { $added }
security-added-used = Agregada el { $added }, último uso el { $used }
security-unconfirmed = Sin confirmar
security-remove = Quitar
security-remove-yes = Sí, quitar
security-passkeys-title = Llaves de acceso
security-passkeys-explained = Inicia sesión con tu huella, tu rostro o el PIN de tu dispositivo. Una llave de acceso reemplaza la contraseña y el código. No se puede adivinar y las páginas falsas no pueden robarla.
security-passkey-add = Agregar llave de acceso
security-passkey-required = Aquí es obligatoria. Para quitarla, primero agrega otra llave de acceso o una app.
security-passkey-remove-question = Ya no podrás iniciar sesión con esta llave de acceso. Se cerrarán todas tus otras sesiones.
security-app-title = App de autenticación
security-app-explained = Una app de tu teléfono muestra un código nuevo cada 30 segundos. Lo escribes después de tu contraseña.
security-app-add = Agregar app de autenticación
security-app-move = Cambiar a otra app
security-app-required = Aquí es obligatoria. Para quitarla, primero agrega una llave de acceso.
security-app-remove-question = Ya no podrás iniciar sesión con los códigos de esta app. Se cerrarán todas tus otras sesiones.
security-codes-title = Códigos de recuperación
security-codes-explained = Si pierdes tu dispositivo, cada uno de estos códigos lo reemplaza una vez en la verificación en dos pasos.
security-codes-few = Te quedan pocos códigos. Crea otros nuevos antes de necesitarlos.
security-codes-none = No tienes códigos. Créalos antes de necesitarlos.
security-codes-left = Códigos restantes: { $count }, creados el { $made }
security-codes-new = Crear códigos nuevos
security-codes-new-question = Tus códigos actuales dejarán de funcionar.
security-codes-new-yes = Sí, crear códigos nuevos
security-providers-title = Cuentas externas
security-providers-explained = Inicia sesión con una cuenta que ya tienes.
security-connected = Vinculada el { $connected }
security-connected-used = Vinculada el { $connected }, último uso el { $used }
security-provider-connect = Vincular { $provider }
security-provider-remove-question = { $waiting ->
    [true] Ya no podrás iniciar sesión con esta cuenta de { $provider }. Se cerrarán todas tus otras sesiones y se quitarán los métodos de inicio de sesión que aún no hayas confirmado por correo.
   *[false] Ya no podrás iniciar sesión con esta cuenta de { $provider }. Se cerrarán todas tus otras sesiones.
}
security-password-title = Contraseña
security-password-explained = { $password ->
    [true] Una contraseña nueva cierra todas tus otras sesiones.
   *[false] Inicias sesión sin contraseña. Si estableces una, se cerrarán todas tus otras sesiones.
}
security-password-disconnects = También se desvincularán tus cuentas externas. Podrás volver a vincularlas después. Los grupos que provienen de ellas se recuperarán la próxima vez que inicies sesión con ellas.
security-password-removes = También se quitarán los métodos de inicio de sesión que aún no hayas confirmado por correo.
security-password-keeps = Tus otras llaves de acceso se conservan: quita las que no reconozcas.
security-password-current = Contraseña actual
security-password-in-directory = Tu contraseña es la del directorio de tu organización. Cámbiala allí.
security-password-new = Contraseña nueva
security-password-change = Cambiar contraseña
security-password-set = Establecer contraseña
security-password-end-tokens = { $count ->
    [one] Revocar también mi token, clave de app o enlace de invitado: quien lo use perderá el acceso
   *[other] Revocar también mis { $count } tokens, claves de app y enlaces de invitado: quien los use perderá el acceso
}
security-wrong-password = Esta no es tu contraseña actual.

new-passkey-explained = Tu dispositivo te pedirá tu huella, tu rostro o su PIN. Ninguno de estos datos sale del dispositivo.
new-passkey-next-time = { $compulsory ->
    [true] La próxima vez, iniciarás sesión con la llave de acceso. La contraseña no basta por sí sola.
   *[false] La próxima vez, iniciarás sesión con la llave de acceso. En otros dispositivos, lo harás como antes.
}
new-passkey-name = Nombre
new-passkey-name-hint = Sirve para distinguir tus llaves de acceso, por ejemplo: teléfono
new-passkey-submit = Crear la llave de acceso
new-passkey-unsupported = Si no aparece ningún botón, este navegador no admite llaves de acceso. <app>Agrega una app de autenticación en su lugar</app>

new-app-next-time = A partir de entonces, necesitarás un código de la app después de tu contraseña.
new-app-replaces = Reemplazará a tu app actual, cuyos códigos dejarán de funcionar.
new-app-scan = Escanea este código con una app de autenticación. Muchos gestores de contraseñas también sirven.
new-app-qr = Código QR para tu app de autenticación
new-app-here = ¿La app está en este dispositivo? <open>Ábrela aquí</open> o escribe esta clave:
new-app-wait = Espera a que tu app muestre el siguiente código. Si no muestra ninguno para este sitio, <again>empieza de nuevo</again>.
new-app-code = Código que muestra la app ahora
new-app-submit = Agregar la app

recovery-codes-title = Tus códigos de recuperación
recovery-codes-explained = Reemplazan a un dispositivo perdido en la verificación en dos pasos. Cada uno funciona una sola vez. <strong>Solo se muestran ahora.</strong>
recovery-codes-owner = { $name }, { $email }
recovery-codes-save = Guárdalos en tu gestor de contraseñas o imprime esta página.
recovery-codes-wait = Falta un paso: abre el enlace del correo que enviamos a { $email }.
recovery-codes-saved = Ya los guardé

## The other pages of one's own account.

account-title = Tu cuenta

account-tab-profile = Perfil
account-tab-security = Seguridad
account-tab-sessions = Sesiones
account-tab-apps = Apps
account-tab-tokens = Tokens

account-home-welcome-name = Hola, { $name }
account-home-welcome = Te damos la bienvenida
account-home-lead = Tu sesión está iniciada en todos los servidores que la comparten.
account-home-waits = Tu cuenta está pendiente de aprobación. Podrás abrir los servicios que usan este inicio de sesión cuando un administrador la apruebe.
account-home-name = Nombre
account-home-email = Correo
account-home-to-demo = Ir a la demo

account-profile-waits = Tu cuenta está pendiente de aprobación. Puedes usar esta página. Podrás abrir los servicios que usan este inicio de sesión cuando un administrador apruebe tu cuenta.
account-profile-name = Nombre
account-profile-unsaved = Tuviste que volver a iniciar sesión, así que tu nombre aún no está guardado. Revísalo y guárdalo.
account-profile-save-names = Guardar nombre
account-profile-details = Datos
account-profile-username-hint = Te sirve para iniciar sesión.
account-profile-fixed = Un administrador puede cambiar este dato.
account-profile-in-directory = Tu nombre y tu dirección de correo provienen del directorio de tu organización. Cámbialos allí.
account-profile-save-details = Guardar datos

account-email = Correo electrónico
account-email-confirmed = Confirmado
account-email-unconfirmed = Sin confirmar
account-email-confirm = Esta dirección aún no está confirmada, así que los servicios no la ven. <send>Enviar un correo para confirmarla</send>
account-email-admin-confirms = Los servicios verán tu dirección cuando un administrador confirme que es tuya.
account-email-hint = { $mail ->
    [true] Con esta dirección inicias sesión. Si la cambias, te enviaremos un enlace por correo para confirmar la nueva.
   *[false] Con esta dirección inicias sesión.
}
account-email-change = Cambiar dirección

account-data = Tus datos
account-data-hint = Eres miembro desde el { $date }. El archivo contiene los datos de tu cuenta, pero no el registro de tu actividad. Los servicios guardan sus propios datos.
account-data-download = Descargar tus datos

account-delete = Eliminar cuenta
account-delete-question = Se eliminará tu cuenta y se revocarán todas tus sesiones y tokens. Esta acción no se puede deshacer.
account-delete-which = Vas a eliminar la cuenta { $email }.
account-delete-yes = Sí, eliminar mi cuenta

account-deleted = Se eliminó tu cuenta
account-deleted-lead = Tu sesión se cerró en todas partes. Sin embargo, algunas apps pueden mantener tu sesión abierta. Los servicios que usaste pueden conservar sus propios datos: pídeles que los eliminen.
account-deleted-to-start = Ir al inicio

account-connect-title = Vincular una cuenta
account-connect-question = ¿Vincular tu cuenta de { $provider }?
account-connect-effect = A partir de ahora, podrás usarla para iniciar sesión en tu cuenta { $email }. Se cerrarán tus otras sesiones. Continúa solo si esta cuenta de { $provider } es tuya.
account-connect = Vincular
account-connect-not-now = Ahora no

account-sessions = Dónde tienes la sesión iniciada
account-sessions-hint = Revoca cualquier sesión que no reconozcas y luego <change>cambia tu contraseña</change>.
account-sessions-short-for-roles = Las cuentas con un rol, como esta, siempre tienen aquí una sesión corta, incluso con «Mantener la sesión iniciada en este dispositivo».
account-sessions-current = Esta sesión
account-sessions-end-others = Revocar todas las demás
account-sessions-end-question = Se cerrará tu sesión en todas partes menos aquí. Sin embargo, algunas apps pueden mantener tu sesión abierta.
account-sessions-end-yes = Sí, revocar las demás

account-apps-title = Apps vinculadas
account-apps = Apps que te conocen
account-apps-none = No hay apps vinculadas
account-apps-hint = Iniciaste sesión en estas apps con esta cuenta. Si revocas el acceso de una app, es posible que sigas dentro de ella hasta que termine su propia sesión. Puedes volver a iniciar sesión en ella cuando quieras.
account-apps-current = Esta sesión
account-apps-since = { $offline ->
    [true] Desde el { $date }, incluso con tu sesión cerrada
   *[false] Desde el { $date }
}
account-apps-receives = Recibe
account-apps-end = Revocar el acceso de { $app }
account-apps-none-hint = Aquí aparecerán las apps en las que inicies sesión con esta cuenta.

account-tokens = Tus tokens
account-tokens-none = Aún no hay tokens
account-tokens-new = { $kind ->
    [key] Tu nueva clave de app
    [guest_link] Tu nuevo enlace de invitado
   *[token] Tu nuevo token
}
account-tokens-copy = Copia este valor ahora: solo se muestra una vez.
account-tokens-hint = Los tokens permiten que los programas actúen en tu nombre sin tu contraseña. Un token es válido hasta que vence o lo revocas. Al cambiar tu contraseña, eliges si también se revocan tus tokens. Si la restableces con un enlace, se revocan.
account-tokens-until = Para { $scopes }, hasta el { $date }
account-tokens-endless = Para { $scopes }, sin vencimiento
account-tokens-used = Se creó el { $created }, último uso el { $used }
account-tokens-unused = Se creó el { $created }, nunca se ha usado
account-tokens-end = { $kind ->
    [key] Revocar la clave de app { $name }
    [guest_link] Revocar el enlace de invitado { $name }
   *[token] Revocar el token { $name }
}
account-tokens-create-title = Crear un token
account-tokens-name = Nombre
account-tokens-valid-for = Validez
account-tokens-year = un año
account-tokens-never = hasta que se revoque
account-tokens-scopes = ¿Qué puede hacer?
account-tokens-scope-profile = Ver quién eres
account-tokens-scope-sessions = Ver y revocar tus sesiones
account-tokens-scope-admin = Actuar como administrador
account-tokens-scope-settings = Cambiar ajustes, grupos y apps
account-tokens-scope-people = Gestionar las cuentas de las personas, hasta donde lo permita tu rol
account-tokens-scope-read-settings = Consultar ajustes, grupos y apps
account-tokens-scope-activity = Consultar el registro de auditoría
account-tokens-create = Crear token

account-keys = Claves de app
account-keys-hint = Una clave de app sirve para una app del teléfono o un programa que no puede mostrar la página de inicio de sesión. Te abre una sola app y nada más.
account-keys-how = Si el programa pide un nombre de usuario y una contraseña, escribe cualquier nombre y usa esta clave como contraseña. Si permite agregar un encabezado, llámalo Sojourn-Token y usa esta clave como valor.
account-keys-create-title = Crear una clave de app
account-keys-only = Dirección de la app
account-keys-only-hint = Por ejemplo, photos.example.com, o files.example.com/dav solo para esa parte.
account-keys-name-hint = Dónde la usas, por ejemplo, “Mi teléfono”.
account-keys-create = Crear clave de app

account-guest-links = Enlaces de invitado
account-guest-links-hint = Un enlace de invitado permite que personas sin cuenta vean una página que tú puedes abrir. Si lo revocas, pierden el acceso de inmediato.
account-guest-links-how = Envíalo solo a quienes tengan permiso para ver la página: cualquiera que tenga el enlace puede usarlo.
account-guest-links-left = { $count ->
    [0] No quedan usos. Quienes ya lo abrieron siguen teniendo acceso.
    [one] Queda { $count } uso de { $all }
   *[other] Quedan { $count } usos de { $all }
}
account-guest-links-create-title = Crear un enlace de invitado
account-guest-links-url = Dirección de la página
account-guest-links-url-hint = Cópiala de tu navegador. Las personas invitadas también pueden abrir todo lo que esté bajo esa dirección, como /2026/may bajo /2026. Lo que sigue a ? o # no limita su acceso.
account-guest-links-also = Otras partes de la app
account-guest-links-also-hint = Si la página necesita imágenes o estilos de otro lugar, indica esas partes, por ejemplo, /assets /images.
account-guest-links-uses = ¿Cuántas veces se puede usar?
account-guest-links-uses-hint = Cada uso deja entrar a un navegador hasta que el enlace vence.
account-guest-links-name-hint = Las personas invitadas no lo ven.
account-guest-links-create = Crear enlace de invitado

guest-title = Alguien compartió una página contigo
guest-lead = Este enlace te permite abrir una página de { $host } sin tener cuenta, hasta el { $date }.
guest-uses = { $count ->
    [one] Se puede usar una vez más. Ábrelo en el navegador en el que quieras ver la página.
   *[other] Se puede usar { $count } veces más.
}
guest-open = Abrir la página
guest-again = ¿Ya usaste este enlace en este navegador? <page>Ve directamente a la página</page>
guest-used-title = Este enlace agotó sus usos
guest-used-text = Ya no puede dejar entrar a otro navegador. Pide uno nuevo a la persona que te lo envió.
guest-invalid-title = Este enlace no funciona
guest-invalid-text = Venció, se revocó o está incompleto. Pide uno nuevo a la persona que te lo envió.

account-did-details = Se guardaron tus datos.
account-did-names = Se guardó tu nombre.
account-did-address = Se cambió tu dirección de correo. Ahora es { $email }.
account-did-email = Se confirmó tu dirección de correo.
account-did-proved = Gracias. Ahora escribe la nueva dirección de correo.
account-did-end-session = Se cerró la sesión.
account-did-end-others = Se cerraron todas tus otras sesiones.
account-did-gone = La sesión ya estaba cerrada.
account-did-end-app = La app ya no tiene acceso a tu cuenta.
account-did-shown = Los nuevos tokens, claves de app y enlaces de invitado solo se muestran durante cinco minutos. Si no guardaste el valor, revócalo y crea otro.
account-did-end-token = El token ya no es válido.
account-did-end-key = La clave de app ya no es válida.
account-did-end-guest-link = El enlace de invitado ya no es válido y las personas invitadas perdieron el acceso.

account-wrong-lifetime = Elige una de las duraciones disponibles.

## The pages of administrators.

admin-history-deleted-admin = un administrador cuya cuenta se eliminó
admin-history-operator = un comando en un nodo
admin-history-approved = Cuenta aprobada
admin-history-verified = Cuenta aprobada y dirección confirmada
admin-history-disabled = Cuenta desactivada
admin-history-enabled = Cuenta activada
admin-history-made-admin = Rol de administrador asignado
admin-history-removed-admin = Permisos de administrador retirados
admin-history-reset-factors = Llaves de acceso, apps y códigos quitados
admin-history-ended-sessions = Todas las sesiones revocadas
admin-history-ended-session = Una sesión revocada
admin-history-groups = Grupos cambiados
admin-history-details = Datos cambiados
admin-history-email = Dirección cambiada
admin-history-password = Contraseña establecida
admin-history-link = Enlace creado para una contraseña nueva

## The start page with the apps.

start-title = Apps
start-heading = Tus apps
start-waiting = Tu cuenta está pendiente de aprobación. Podrás abrir apps aquí cuando un administrador la apruebe.
start-no-apps = Aún no hay apps para tu cuenta.
start-how-to-add = Las apps aparecen aquí cuando <add>las agregas</add> o cuando las reglas de acceso mencionan sus hosts.

## Signing in to apps, and what a proxy shows instead of a service.

oauth-consent-title = Permitir una app
oauth-consent-heading = ¿Continuar a { $app }?
oauth-consent-lead = { $app } quiere saber quién eres. Iniciaste sesión como <strong>{ $email }</strong>.
oauth-consent-receives = Recibirá:
oauth-consent-native = Continuarás en una app de este dispositivo. Permítelo solo si acabas de empezar a iniciar sesión en ella.
oauth-consent-allow = Permitir
oauth-consent-deny = No permitir
oauth-consent-other-account = ¿No eres tú? <other>Usa otra cuenta</other>
oauth-scope-openid = Un identificador de tu cuenta
oauth-scope-profile = Tu nombre
oauth-scope-email = Tu dirección de correo
oauth-scope-groups = Tus grupos
oauth-scope-offline = Acceso a estos datos incluso después de que cierres sesión
oauth-refused-title = Esta app no puede iniciar tu sesión
oauth-refused-text = La app que te envió aquí no está bien configurada. Avisa a sus responsables.
oauth-denied-title = Acceso denegado
oauth-denied-text = Tu cuenta no tiene acceso a { $app }.
oauth-denied-network = No puedes abrir { $app } desde la red que estás usando.
oauth-denied-hint = Si necesitas acceso, pídeselo a un administrador.
oauth-denied-back = Volver a { $app }
oauth-continue-at = Continuarás en { $host }.
oauth-departure-title = Un momento
oauth-continue = Continuar
oauth-continue-in-app = Continuarás en la app.
oauth-signed-out-title = Cerraste la sesión
oauth-signed-out-text = Tu sesión se cerró aquí y en las apps que la usan.
oauth-signed-out-no-way-back = Puedes cerrar esta página. Para los responsables de la app: { $why }
oauth-sign-in-again = Volver a iniciar sesión
oauth-request-too-long = La solicitud de la app es demasiado larga.

proxy-signed-in-as = Iniciaste sesión como { $email }.
proxy-to-account = Tu cuenta
proxy-to-server = Tus apps
proxy-other-account = Usar otra cuenta
proxy-waiting-title = Pendiente de aprobación
proxy-waiting-explanation = Un administrador debe aprobar tu cuenta antes de que puedas abrir esta página.
proxy-waiting-for-app = Un administrador debe aprobar tu cuenta antes de que puedas abrir { $app }.
proxy-waiting-advice = Espera la aprobación y luego vuelve a cargar esta página.
proxy-forbidden-title = Acceso denegado
proxy-forbidden-explanation = No tienes acceso a esta página.
proxy-forbidden-in-app = No tienes acceso a esta página de { $app }.
proxy-forbidden-advice = Si necesitas acceso, pídeselo a un administrador.
proxy-uncovered-explanation = El acceso a esta página no está configurado, así que nadie puede abrirla.
proxy-uncovered-advice = Comprueba la dirección. Si es correcta, avisa a un administrador: el registro del servidor indica qué hacer.
proxy-network-explanation = No puedes abrir esta página desde la red que estás usando.
proxy-network-advice = Conéctate a la red o a la VPN de tu organización y vuelve a intentarlo.
proxy-proof-required = Esta página requiere un segundo factor o un inicio de sesión reciente.
proxy-proof-explanation = Primero debes confirmar que eres tú, así que no se guardó lo que escribiste.
proxy-proof-advice = Para conservar lo que escribiste, abre el enlace en una pestaña nueva y confirma que eres tú. Luego vuelve atrás en esta pestaña y envía el formulario de nuevo.
proxy-sign-in-advice = Después volverás aquí.
proxy-form-explanation = No has iniciado sesión, así que no se guardó lo que escribiste.
proxy-form-advice = Para conservar lo que escribiste, abre el enlace en una pestaña nueva e inicia sesión. Luego vuelve atrás en esta pestaña y envía el formulario de nuevo.
proxy-entry-title = No se pudo iniciar tu sesión aquí
proxy-cookies-explanation = Tu navegador no envió la cookie que necesita { $host }.
proxy-cookies-advice = Permite las cookies de este sitio y vuelve a cargar esta página. Si eso no funciona, avisa a los responsables del sitio.
proxy-setup-explanation = Tu sesión está iniciada, pero { $host } no está configurado para aceptarla.
proxy-setup-advice = Avisa a los responsables de este sitio.
proxy-ambiguous-title = Solicitud ambigua
proxy-ambiguous-advice = Revisa la dirección o empieza desde la página de inicio de este sitio.
proxy-ambiguous-host = El host de esta dirección no se puede comparar con una regla de acceso.
proxy-ambiguous-path = La ruta de esta dirección es ambigua, así que se deniega el acceso.
proxy-upstream-down = No se puede conectar con { $app } en este momento.
proxy-upstream-busy = { $app } tiene demasiadas solicitudes en este momento.
proxy-upstream-slow = { $app } tardó demasiado en responder. Puede que tu solicitud se haya completado o puede que no.

## Error pages, and errors that any form can have.

error-invalid-credentials = Credenciales no válidas.
error-wait = Demasiados intentos. Espera { $duration }.
error-not-signed-in = No has iniciado sesión.
error-invalid-token = El token no es válido o venció.
error-proof-required = Confirma que eres tú y vuelve a intentarlo.
error-rate-limited = Demasiados intentos. Vuelve a intentarlo en { $seconds } s.
error-store-full = El almacenamiento de sesiones está lleno. No se hizo ningún cambio.
error-quota = Tus sesiones ocupan toda la memoria permitida para una dirección IP o cuenta. No se hizo ningún cambio. Guarda menos datos o cierra la sesión donde ya no la necesites.
error-cut-off = Este servidor perdió la conexión con los demás servidores. No puedes iniciar sesión, cerrarla ni hacer cambios hasta que se restablezca la conexión.
error-outcome-unknown = No se sabe si la acción se completó. Compruébalo antes de volver a intentarlo.
error-starting = Este servidor se está iniciando: { $reason }.
error-internal = Error interno. Comunica { $id } a los responsables de este servidor.

error-page-to-start = Ir al inicio
error-page-sign-in = Iniciar sesión
error-page-retry-in = Vuelve a intentarlo en { $duration }.
error-page-retry-soon = Vuelve a intentarlo en un momento.
error-link-title = Este enlace no funciona
error-link-explanation = Ya se usó o venció.
error-link-advice = Pide uno nuevo a la persona que te lo envió.

error-400-title = Solicitud no válida
error-400-explanation = El formato de la solicitud no es válido.
error-400-advice = Vuelve atrás e inténtalo de nuevo. Si eso no funciona, borra las cookies de este sitio.
error-401-title = Inicia sesión
error-401-explanation = Esta página es para quienes han iniciado sesión.
error-403-title = Acceso denegado
error-403-explanation = No tienes permiso para hacer esto.
error-403-advice = Si seguiste un enlace desde otro sitio, empieza desde la página de inicio de este.
error-404-title = Página no encontrada
error-404-explanation = No hay ninguna página en esta dirección. Puede que se haya movido o que el enlace ya se haya usado.
error-404-advice = Revisa que la dirección no tenga errores.
error-405-title = Método no permitido
error-405-explanation = Esta dirección no admite este método de solicitud.
error-413-title = Solicitud demasiado grande
error-413-explanation = La solicitud supera el tamaño que acepta este servidor.
error-413-advice = Envía menos datos.
error-415-title = Tipo no admitido
error-415-explanation = Esta página no acepta datos de este tipo.
error-422-title = Datos no válidos
error-422-explanation = Uno de los valores que enviaste no está permitido.
error-422-advice = Vuelve atrás y cámbialo.
error-429-title = Demasiados intentos
error-429-explanation = Hubo demasiados intentos.
error-429-advice = Espera un poco y vuelve a intentarlo.
error-431-title = Demasiadas cookies
error-431-explanation = Tu navegador envía demasiadas cookies.
error-431-advice = Borra las cookies de este sitio y de los demás sitios de su dominio.
error-503-title = No disponible temporalmente
error-503-explanation = No se pudo completar la acción en este momento. No se hizo ningún cambio.
error-503-advice = Vuelve a intentarlo más tarde.
error-504-title = Resultado desconocido
error-504-explanation = El servidor tardó demasiado. Puede que tu solicitud se haya completado o puede que no.
error-504-advice = Compruébalo antes de volver a intentarlo.
error-4xx-title = Solicitud rechazada
error-4xx-explanation = El servidor rechazó esta solicitud.
error-4xx-advice = Vuelve atrás y prueba otra cosa.
error-5xx-title = Error del servidor
error-5xx-explanation = Se produjo un error interno. Si continúa, avisa a los responsables de este sitio.
error-5xx-advice = Puedes volver a intentarlo.

error-cross-site = Esto se envió desde otro sitio.
error-public-url = Esta página se abrió en una dirección que no coincide con el ajuste public_url del servidor. Nota para los responsables: public_url debe ser la dirección que ven las personas.
error-no-page = No hay ninguna página en esta dirección.
error-redirect = La dirección de destino no es válida.
error-not-done = No se completó: { $reason }
error-not-found = { $kind ->
    [app] No se encontró la app.
    [connected-account] No se encontró la cuenta vinculada.
    [factor] No se encontró el factor.
    [invitation] No se encontró la invitación.
    [link] No se encontró el enlace.
    [provider] No se encontró el proveedor.
    [session] No se encontró la sesión.
    [token] No se encontró el token.
    [user] No se encontró la cuenta.
   *[other] No se encontró { $name }.
}
error-outdated-form-title = La sesión actual es de otra cuenta
error-outdated-form-text = Ahora tienes la sesión iniciada como { $email }. La página que usaste se abrió antes, así que no se cambió nada.
error-form-not-continued = No se puede continuar con este formulario.

## Why something was not done. The JSON API and the command line show these too, in English.

refusal-fields-missing = Completa todos los campos.
refusal-done-already = Esto ya se hizo o tu cuenta acaba de cambiar. Compruébalo y vuelve a intentarlo.
refusal-account-changed = Esta cuenta acaba de modificarse. Vuelve a intentarlo.
refusal-account-cookie = También se necesita la cookie de cuenta que se crea al iniciar sesión. Vuelve a iniciar sesión para obtenerla.
refusal-signup-needs-link = Para registrarte aquí, primero pide un enlace por correo.
refusal-email-taken = Ya existe una cuenta con esta dirección de correo.
refusal-email-unchanged = Esta ya es tu dirección de correo.
refusal-email-change-needs-proof = Primero agrega y confirma una llave de acceso o una app, o establece una contraseña nueva con un enlace enviado por correo.
refusal-only-admin = Eres la única persona con el rol de administrador. Primero dale ese rol a alguien más.
refusal-login-unknown = Ninguna cuenta tiene este nombre de usuario, y una dirección de correo debe contener una @.
refusal-first-name-missing = Escribe tu nombre.
refusal-name-too-long = Un nombre puede tener como máximo { $count } caracteres.
refusal-name-control = Un nombre no puede contener caracteres de control.
refusal-username-missing = Elige un nombre de usuario.
refusal-username-characters = Un nombre de usuario solo puede contener letras de la a a la z (sin ñ ni tildes), números, puntos, - y _.
refusal-username-first-sign = Un nombre de usuario no puede empezar con un punto ni con -.
refusal-username-first-letter = Un nombre de usuario debe empezar con una letra.
refusal-username-signs = Cada punto, - o _ debe ir solo, entre letras o números.
refusal-username-taken = Este nombre de usuario ya está en uso o fue de otra persona. Elige otro.
refusal-username-too-long = Un nombre de usuario puede tener como máximo { $count } caracteres.
refusal-attribute-fixed = Solo un administrador puede cambiar este dato.
refusal-attribute-too-long = { $label } puede tener como máximo { $count } caracteres.
refusal-attribute-number = { $label } debe ser un número, como 5 o 2.5.
refusal-attribute-boolean = { $label } debe ser sí o no.
refusal-attribute-list = { $label } debe ser una lista de elementos separados por comas.
refusal-attribute-json = { $label } debe ser JSON válido.
refusal-attribute-control = { $label } no puede contener saltos de línea ni caracteres de control.
refusal-password-too-short = La contraseña debe tener al menos { $count } caracteres.
refusal-password-too-long = La contraseña puede tener como máximo { $count } bytes.
refusal-password-trivial = La contraseña no puede ser un mismo carácter repetido ni una secuencia simple.
refusal-password-common = Esta contraseña es demasiado común: es de las primeras que prueban los atacantes.
refusal-password-known-words = La contraseña no puede estar formada por tu dirección de correo ni por el nombre de este sitio.
refusal-password-site-name = Esta contraseña es demasiado fácil de adivinar: es el nombre de este sitio y poco más.
refusal-password-wrong = La contraseña actual es incorrecta.
refusal-password-unchanged = La contraseña nueva debe ser distinta de la actual.
refusal-password-changed = La contraseña acaba de cambiar. Vuelve a intentarlo.
refusal-tokens-full = Una cuenta puede tener como máximo { $count } tokens, claves de app y enlaces de invitado. Primero revoca uno.
refusal-token-name = Ponle un nombre que puedas reconocer más adelante.
refusal-logo = Elige un archivo SVG, PNG, WebP o JPEG de { $size } KiB como máximo.
refusal-settings-too-large = Los ajustes serían demasiado grandes. Pueden ocupar { $settings } MiB, y todos los logotipos juntos, { $logos } MiB.
refusal-settings-changed-again = No se puede deshacer porque el ajuste { $key } volvió a cambiar. Primero deshaz el cambio posterior.
refusal-settings-changed-meanwhile = Mientras tanto, el ajuste { $key } se cambió a { $value }. No se guardó nada; vuelve a guardar para reemplazarlo.
refusal-settings-secret-again = Para otro servidor hay que volver a indicar el secreto. Escribe también { $key }.
refusal-settings-logo-unknown = { $key } no corresponde a ningún logotipo subido. En su lugar, sube el archivo.
refusal-settings-sign-in-again = Solo un administrador que haya iniciado sesión después del cambio puede confirmarlo.
refusal-settings-on-trial = Hay un cambio anterior de los ajustes pendiente de confirmación, y no se podría deshacer después de este. Primero confírmalo o deshazlo.
refusal-settings-for-operators = Los ajustes del registro de auditoría solo se pueden cambiar con un comando o un archivo de configuración.
refusal-settings-locked = Los ajustes están bloqueados (settings.locked). Solo se pueden cambiar con comandos y archivos de configuración.
refusal-settings-opens = Este cambio dejaría entrar a más personas, así que no se guardó nada.
refusal-settings-empty-file = El archivo de configuración no contiene ningún ajuste común a todo el clúster, así que los quitaría todos.
refusal-rule-no-client = { $target } no corresponde a ninguna app que use OpenID Connect, así que esa regla no protegería nada. Para una app detrás de un proxy, indica su host.
refusal-check-url = Esto no es una URL ni el nombre de una app que tenga una URL o una dirección de retorno.
refusal-app-name-taken = Ya existe una app con este nombre.
refusal-app-no-host = Las reglas de acceso se aplican al host de una app. Primero escribe su dirección.
refusal-app-secrets = { $count ->
    [0] Esta app no tiene ningún secreto.
    [1] Esta app no tiene ningún secreto anterior que revocar.
    [one] Esta app no tiene ningún secreto anterior que revocar.
   *[other] Esta app ya tiene dos secretos válidos. Primero revoca el más antiguo.
}
refusal-group-members = { $count ->
    [one] El grupo aún tiene un miembro. Primero quítalo.
   *[other] El grupo aún tiene { $count } miembros. Primero quítalos.
}
refusal-group-in-rule = La regla de { $target } menciona este grupo. Primero cambia esa regla.
refusal-group-last = Este es el último grupo que puede abrir { $target }. Sin él, podría hacerlo cualquier persona aprobada. En su lugar, cambia o quita la regla.
refusal-token-scope-unknown = Los permisos son profile, sessions, admin, settings y activity.
refusal-token-scope-missing = Elige al menos un permiso.
refusal-token-scope-role = Un token con el permiso { $scope } requiere un rol que esta cuenta no tiene.
refusal-key-target = Escribe la dirección de una sola app, como photos.example.com o files.example.com/dav.
refusal-key-targets = Indica como máximo { $count } partes, todas de la misma app.
refusal-target-character = La ruta contiene { $character }, que cada app interpreta de forma distinta. Cambia el nombre de la página o indica la carpeta superior.
refusal-target-ending = «{ $name }» termina en un punto o un espacio, que algunas apps ignoran. Cambia el nombre o indica la carpeta superior.
refusal-key-not-accepted = { $own ->
    [true] Esta app no acepta claves de app. Revisa la dirección o pide a un administrador que las permita.
   *[false] Ninguna regla de acceso para este destino tiene keys = true.
}
refusal-key-no-access = Esta cuenta no tiene acceso a esta dirección.
refusal-key-needs-recent-proof = Esta dirección exige a todo el mundo un inicio de sesión reciente, así que no se puede abrir con claves de app ni enlaces de invitado.
refusal-key-needs-factor = { $own ->
    [true] Esta app pide una llave de acceso o un código. Ábrela una vez en este navegador y vuelve a intentarlo.
   *[false] La regla de acceso tiene factor = 2, pero esta cuenta no tiene un segundo factor.
}
refusal-guest-link-not-accepted = { $own ->
    [true] Esta página no acepta enlaces de invitado. Revisa la dirección o pide a un administrador que los permita.
   *[false] A la regla de acceso de esta URL le falta passes = true.
}
refusal-guest-link-destination = { $own ->
    [true] Los enlaces de invitado no pueden llevar a esta dirección. Revísala o consulta a un administrador.
   *[false] No se permite enviar navegadores a esta URL. Debe usar https, y web.redirect_domains debe incluir su host y su puerto.
}
refusal-guest-link-url = Escribe la dirección completa de una página, como https://photos.example.com/2026.
refusal-target-query = Esta URL abriría también otras páginas, no solo esta. Si eso es lo que quieres, borra todo a partir de ? o #, incluido el signo.
refusal-guest-link-also = Empieza cada parte con una barra, como /assets.
refusal-guest-link-methods = Indica métodos HTTP, como POST y PUT.
refusal-guest-link-lifetime = Un enlace de invitado puede ser válido durante { $count } días como máximo.
refusal-guest-link-uses = Escribe un número de usos entre 1 y { $count }.
refusal-token-lifetime = Un token puede ser válido durante { $count } días como máximo, o hasta que se revoque.
refusal-provider-unverified = No se pudo verificar la respuesta de { $label }. Vuelve a intentarlo.
refusal-provider-domain = Aquí solo pueden iniciar sesión las cuentas de { $label } de { $domains }.
refusal-provider-address = { $label } no confirma tu dirección de correo, y aquí solo pueden iniciar sesión las direcciones de { $domains }. Confírmala en { $label } o consulta a un administrador.
refusal-provider-algorithm = { $label } firma sus respuestas de una forma que este sitio no puede verificar. Avisa a un administrador.
refusal-confirm-otherwise = Confírmalo con tu contraseña, un código o una llave de acceso.
refusal-provider-cancelled = Se canceló el inicio de sesión con { $label }.
refusal-provider-failed = { $label } no pudo iniciar tu sesión. Vuelve a intentarlo.
refusal-provider-not-connected = Esta cuenta de { $label } no está vinculada a tu cuenta de este sitio.
refusal-provider-not-asked = { $label } no te pidió volver a iniciar sesión. Cierra la sesión allí.
refusal-provider-expired = Este inicio de sesión venció o empezó en otro navegador u otra ventana. Empieza de nuevo.
refusal-provider-use-mail = Vuelve atrás y pide que te enviemos un correo en su lugar.
refusal-provider-use-command = En el servidor, `sojourn user link { $email }` muestra un enlace para establecer una contraseña.
refusal-provider-ask-admin = Pide a un administrador un enlace para establecer una contraseña y úsala para confirmar que eres tú.
refusal-provider-no-time = { $label } no indica cuándo iniciaste sesión allí, así que no puede confirmar que eres tú. { $help }
refusal-provider-other-user = Otra persona inició esta vinculación. Empieza de nuevo.
refusal-provider-only-way = Esta cuenta es tu único método de inicio de sesión. Primero establece una contraseña o agrega una llave de acceso.
refusal-invited-needs-link = Tienes una invitación. Abre su enlace para crear tu cuenta.
refusal-invited-other-address = La cuenta { $account } de { $label } no tiene la dirección de correo de la invitación. Cambia de cuenta allí o elige una contraseña aquí.
refusal-provider-taken = Otra persona ya vinculó esta cuenta.
refusal-providers-full = Tienes demasiadas cuentas vinculadas. Primero quita una.
refusal-directory-account = Esta cuenta se administra en el directorio de tu organización. Solo allí se pueden cambiar su contraseña, su nombre y su dirección de correo, y solo allí se puede quitar.
refusal-admins-only = Esta página es para administradores.
refusal-role-lacks-permission = Tu rol no permite hacer esto. Consulta a un administrador.
refusal-account-has-role = Solo los administradores pueden modificar una cuenta que tiene un rol.
refusal-recovery-needs-mail = No hay ningún servidor de correo configurado, así que el enlace no se puede enviar por correo. Pide a un administrador que entregue uno.
refusal-expiry-malformed = Escribe una fecha como 2030-01-31.
refusal-expiry-past = Esta fecha ya pasó. Elige una posterior o desactiva la cuenta.
refusal-expiry-admin = La cuenta de un administrador no puede vencer.
refusal-admin-exists = Ya existe un administrador.
refusal-admin-has-factor = Esta cuenta tiene un segundo factor, que esta página no pide; `sojourn user admin` le da el rol de administrador.
refusal-user-ambiguous = Este es el identificador de una cuenta y la dirección de otra.
refusal-approve-disabled = La cuenta está desactivada. Primero actívala.
refusal-decline-approved = La cuenta ya está aprobada. En su lugar, desactívala.
refusal-own-account = No puedes aplicar esta acción a tu propia cuenta; pídeselo a otro administrador.
refusal-invited-exists = ya existe una cuenta con esta dirección
refusal-account-disabled = esta cuenta está desactivada; primero actívala
refusal-groups-full = una persona puede estar como máximo en { $count } grupos
refusal-group-name = el nombre de un grupo debe tener entre 1 y { $count } caracteres ASCII y ninguna coma
refusal-group-spelling = el nombre de un grupo solo admite caracteres ASCII; para un grupo de LDAP, escribe { $name }

refusal-email-too-long = La dirección de correo es demasiado larga.
refusal-email-characters = La dirección de correo solo puede contener letras, números y signos básicos.
refusal-email-at = La dirección de correo debe contener una sola @.
refusal-email-local-part = La parte de la dirección de correo anterior a la @ no es válida.
refusal-email-domain = La parte de la dirección de correo posterior a la @ no es válida.
refusal-mail-off = Este sitio no envía correos. Pide un enlace a un administrador.
refusal-signup-by-invitation = El registro es solo por invitación.
refusal-signup-closed = El registro está cerrado.
refusal-email-verified = Tu dirección de correo ya está confirmada.
refusal-link-other-account = Este enlace es para otra cuenta. Primero cierra la sesión e iníciala con esa cuenta.

refusal-app-code-missing = Escribe un código de tu app de autenticación o un código de recuperación.
refusal-code-missing = Escribe un código.
refusal-password-missing = Escribe tu contraseña.
refusal-factor-missing = Usa tu llave de acceso, un código de tu app de autenticación o un código de recuperación.
refusal-factors-full = Una cuenta puede tener como máximo { $count } llaves de acceso y apps. Primero quita una.
refusal-passkey-known = Esta llave de acceso ya está registrada.
refusal-passkey-only-way = Esta llave de acceso es tu único método de inicio de sesión. Primero agrega otra llave de acceso o establece una contraseña.
refusal-factor-needed = Aquí necesitas un segundo método para confirmar que eres tú. Primero agrega otro y luego quita este.
refusal-app-code-wrong = Este código no coincide. Escribe el que muestra la app ahora.
refusal-recovery-codes-alone = Los códigos de recuperación reemplazan a un teléfono perdido. Primero agrega y confirma una app de autenticación o una llave de acceso.
refusal-factor-added-already = Esto ya se agregó. Los códigos de recuperación solo se muestran una vez: crea otros nuevos si no los guardaste.
refusal-passkey-unusable = Esta llave de acceso no se puede usar: { $reason }.
refusal-passkey-unconfirmed = Esta llave de acceso no está confirmada.
refusal-code-not-pending = Este código no coincide con lo último que se agregó. Si no lo agregaste tú, otra persona conoce tu contraseña: cámbiala.
refusal-passkey-not-pending = Esta llave de acceso no está pendiente de confirmación. Si no agregaste otra, alguien más conoce tu contraseña: cámbiala.
refusal-second-step-impossible = Primero agrega y confirma una llave de acceso o una app de autenticación.
refusal-second-step-by-app = Primero quita tu app de autenticación.
refusal-second-step-by-policy = Aquí necesitas un segundo método para confirmar que eres tú.

## The demo pages.

demo-title = Cerveza artesanal
demo-first-admin = Este servidor aún no tiene administrador. Para asumir ese rol, abre el enlace que mostró al iniciarse. Para obtener un enlace nuevo, ejecuta { $command }
demo-first-admin-command = sojourn user link you@example.com
demo-mat-title = { $count ->
    [one] { $count } cerveza en el posavasos
   *[other] { $count } cervezas en el posavasos
}
demo-mat-ring = CERVEZA ARTESANAL · SESIÓN A SESIÓN · CERVEZA ARTESANAL · SESIÓN A SESIÓN ·
demo-in-glass = En tu vaso: { $beer }
demo-no-beer = Aún no hay cerveza en esta sesión.
demo-pour = Servir otra
demo-counts = Tu sesión cuenta cada cerveza, sin importar qué nodo responda.
demo-your-session = Tu sesión
demo-signed-in = Sesión iniciada por
demo-nobody = Nadie
demo-beers = Cervezas vistas
demo-beers-unit = en esta sesión
demo-session = Sesión
demo-node = Nodo que respondió
demo-no-session = Aún ninguna
demo-no-session-hint = Ver páginas no crea ninguna sesión. Empieza con tu primera cerveza o cuando inicias sesión.
demo-sign-in = Iniciar sesión
demo-sign-up = Registrarse
demo-to-home = Ir a tu página de inicio

## Dates and durations. Times are in UTC; a script shows them in the reader's zone.

time-date = { $day } de { time-month } de { $year }
time-date-and-time = { $day } { time-month-short } { $year }, { $hour }:{ $minute } UTC
time-month = { $month ->
    [1] enero
    [2] febrero
    [3] marzo
    [4] abril
    [5] mayo
    [6] junio
    [7] julio
    [8] agosto
    [9] septiembre
    [10] octubre
    [11] noviembre
   *[12] diciembre
}
time-month-short = { $month ->
    [1] ene
    [2] feb
    [3] mar
    [4] abr
    [5] may
    [6] jun
    [7] jul
    [8] ago
    [9] sept
    [10] oct
    [11] nov
   *[12] dic
}
time-now = ahora
time-never = nunca
time-in = en { $duration }
time-two-units = { $larger } y { $smaller }
time-days = { $count ->
    [one] { $count } día
   *[other] { $count } días
}
time-hours = { $count ->
    [one] { $count } hora
   *[other] { $count } horas
}
time-minutes = { $count ->
    [one] { $count } minuto
   *[other] { $count } minutos
}
time-seconds = { $count ->
    [one] { $count } segundo
   *[other] { $count } segundos
}

## Mails. Their texts contain no tags.

mail-link-lifetime = El enlace funciona una sola vez y vence en { $lifetime }.
mail-link-address = Si el botón no funciona, copia esta dirección en tu navegador:
mail-code-lead = { $for_factor ->
    [true] O escribe este código en la página Seguridad de tu cuenta, en el navegador donde agregaste el método:
   *[false] O escribe este código en la página que lo pidió:
}
mail-code-line = Código: { $code }
mail-code-note = El código funciona durante diez minutos y solo en esa página. No se lo des a nadie.
mail-help = Ayuda: { $contact }

mail-test-subject = Correo de prueba de { $name }
mail-test-lead = Pediste esta prueba. Como llegó, { $name } puede enviar correos con los ajustes que indicaste.
mail-test-button = Abrir { $name }

mail-sign-up-subject = Crea tu cuenta de { $name }
mail-sign-up-lead = Para crear tu cuenta de { $name }, abre este enlace:
mail-sign-up-button = Crear mi cuenta
mail-sign-up-note = Si no pediste una cuenta, ignora este mensaje. No se creará ninguna.

mail-address-taken-subject = Ya tienes una cuenta de { $name }
mail-address-taken-event = Alguien quiso usar esta dirección de correo para una cuenta de { $name }. Ya existe una con esta dirección y no se hizo ningún cambio.
mail-address-taken-lead = Si fuiste tú, inicia sesión aquí:
mail-address-taken-button = Iniciar sesión
mail-address-taken-note = Si olvidaste la contraseña, allí puedes elegir una nueva. Si no fuiste tú, ignora este mensaje.

mail-verify-email-subject = Confirma tu dirección de correo para { $name }
mail-verify-email-lead = Para confirmar que esta dirección de correo es tuya, abre este enlace en el navegador en el que tienes la sesión de { $name } iniciada:
mail-verify-email-button = Confirmar mi dirección
mail-verify-email-effect = Si estás haciendo cambios en tu cuenta, esto también confirma que eres tú.
mail-verify-email-note = Si no lo pediste, no abras el enlace. Si tienes una cuenta de { $name }, puede que alguien esté usando un navegador en el que tienes la sesión iniciada: cierra la sesión en ese navegador.

mail-recover-subject = Elige una contraseña nueva para { $name }
mail-recover-lead = Para elegir una contraseña nueva para tu cuenta de { $name }, abre este enlace:
mail-recover-button = Elegir una contraseña nueva
mail-recover-effect = Al establecer una contraseña nueva, se cerrará tu sesión en todas partes. También se quitarán tus llaves de acceso y tu app de autenticación, excepto la que uses para confirmar el cambio. Sin embargo, algunas apps pueden mantener tu sesión abierta.
mail-recover-note = Si no lo pediste, ignora este mensaje. Tu contraseña seguirá siendo la misma.
mail-recover-at-provider = Tu cuenta no tiene contraseña, porque inicias sesión con una cuenta de otro servicio. Si ya no puedes usarla, pide ayuda al soporte técnico. Inicia sesión aquí:
mail-recover-in-directory = Tu contraseña solo se puede cambiar en el directorio de tu organización. Cámbiala allí o pide ayuda al soporte técnico. Luego inicia sesión aquí:

mail-no-account-subject = No hay ninguna cuenta en { $name }
mail-no-account-event = Alguien pidió una contraseña nueva en { $name }, pero ninguna cuenta activa tiene esta dirección de correo.
mail-no-account-lead = Si fuiste tú, quizá te registraste con otra dirección. Vuelve a intentarlo con esa:
mail-no-account-button = Probar con otra dirección
mail-no-account-note = Si no fuiste tú, ignora este mensaje.

mail-invite-subject = Tu invitación a { $name }
mail-invite-lead = Un administrador de { $name } te invita a crear una cuenta. Abre este enlace:
mail-invited-lead = Tienes una invitación a { $name }, pero aún no tienes cuenta. Para crearla, abre el enlace de tu invitación. Si no la encuentras, pide una nueva a un administrador. Después, inicia sesión aquí:
mail-invite-button = Aceptar la invitación
mail-invite-note = Si no conoces { $name }, ignora este mensaje.

mail-allow-email-subject = Autoriza una nueva dirección de correo en { $name }
mail-allow-email-event = Alguien que inició sesión en tu cuenta de { $name } quiere cambiar su dirección de correo.
mail-allow-email-lead = Si eres tú, abre este enlace en ese navegador:
mail-allow-email-note = Si no eres tú, otra persona conoce tu contraseña: cámbiala de inmediato y no le des este enlace a nadie.

mail-change-email-subject = Confirma tu nueva dirección de correo para { $name }
mail-change-email-lead = Para usar esta dirección de correo en tu cuenta de { $name }, abre este enlace en el navegador en el que tienes la sesión iniciada:
mail-change-email-button = Confirmar mi nueva dirección
mail-change-email-effect = Hasta que la confirmes, se seguirá usando tu dirección anterior.
mail-change-email-note = Si no tienes una cuenta de { $name }, ignora este mensaje.

mail-email-changed-subject = Se cambió tu dirección de correo en { $name }
mail-email-changed-event = Se cambió la dirección de correo de tu cuenta de { $name }. Este mensaje se envía a la dirección anterior y a la nueva.
mail-email-changed-lead = Si fuiste tú, no tienes que hacer nada. Aquí puedes ver tu cuenta:
mail-email-changed-button = Abrir mi cuenta
mail-email-changed-note = Si no fuiste tú, otra persona tiene acceso a tu cuenta. Ponte en contacto de inmediato con los administradores de { $name }.

mail-new-device-subject = Nuevo inicio de sesión en tu cuenta de { $name }
mail-new-device-event = Alguien inició sesión en tu cuenta de { $name } desde un navegador o dispositivo nuevo.
mail-new-device-lead = Si fuiste tú, no tienes que hacer nada. Si no, revoca esa sesión aquí y cambia tu contraseña:
mail-new-device-button = Revisar mis sesiones

mail-new-factor = { $is_passkey ->
    [true] Se agregó una llave de acceso a tu cuenta de { $name }.
   *[false] Se agregó una app de autenticación a tu cuenta de { $name }.
}
mail-new-factor-on-device = { $is_passkey ->
    [true] Se agregó una llave de acceso a tu cuenta de { $name } desde { $browser } en { $system }.
   *[false] Se agregó una app de autenticación a tu cuenta de { $name } desde { $browser } en { $system }.
}

mail-factor-added-subject = Nuevo método de inicio de sesión en { $name }
mail-factor-added-event = Se agregó una app de autenticación, una llave de acceso o una cuenta de otro proveedor a tu cuenta de { $name }.
mail-provider-connected = Se vinculó una cuenta externa a tu cuenta de { $name }. Ya se puede usar para iniciar sesión.
mail-factor-added-lead = Si no fuiste tú, quítala aquí y cambia tu contraseña:
mail-factor-added-button = Revisar mi cuenta

mail-new-codes-subject = Nuevos códigos de recuperación para { $name }
mail-new-codes-event = Se crearon nuevos códigos de recuperación para tu cuenta de { $name }. Los anteriores ya no funcionan.

mail-factor-removed-subject = Se quitó un método de inicio de sesión en { $name }
mail-factor-removed-event = Se quitó una app de autenticación, una llave de acceso o una cuenta de otro proveedor de tu cuenta de { $name }, o se desactivó la verificación en dos pasos.
mail-factor-removed-lead = Si no fuiste tú ni se lo pediste a un administrador, cambia tu contraseña aquí:
mail-factor-removed-button = Revisar mi cuenta

mail-removed-passkeys = Llaves de acceso quitadas de tu cuenta: { $count }
mail-removed-app = Se quitó una app de autenticación de tu cuenta.
mail-removed-codes = Se quitaron tus códigos de recuperación y ya no funcionan.
mail-removed-providers = Cuentas externas desvinculadas de tu cuenta: { $count }
mail-removed-tokens = Se revocaron tus tokens, claves de app y enlaces de invitado.
mail-second-step-off = Se desactivó la verificación en dos pasos.
mail-second-step-off-subject = Se desactivó la verificación en dos pasos en { $name }

mail-confirm-factor-subject = Confirma tu nueva llave de acceso o app en { $name }
mail-confirm-known-factor-subject = { $is_passkey ->
    [true] Confirma tu nueva llave de acceso en { $name }
   *[false] Confirma tu nueva app de autenticación en { $name }
}
mail-confirm-factor-event = Se agregó una app de autenticación o una llave de acceso a tu cuenta de { $name }.
mail-confirm-factor-lead = Solo después de que la confirmes contará como segundo factor y se conservará cuando cambie tu contraseña:
mail-confirm-factor-button = Confirmar
mail-confirm-factor-note = Si no agregaste nada, no abras el enlace. Otra persona conoce tu contraseña: cámbiala de inmediato.

mail-password-changed-subject = Se cambió tu contraseña de { $name }
mail-password-changed-event = Se cambió la contraseña de tu cuenta de { $name }.
mail-password-changed-lead = Si no fuiste tú, elige una nueva aquí de inmediato:
mail-password-changed-button = Elegir una contraseña nueva

mail-recovery-code-used-subject = Se usó un código de recuperación en { $name }
mail-recovery-code-used-event = Alguien inició sesión en tu cuenta de { $name } con uno de tus códigos de recuperación. Cada código funciona una sola vez.
mail-recovery-code-used-lead = Si no fuiste tú, cambia tu contraseña y crea códigos nuevos aquí:
mail-recovery-code-used-button = Revisar mi cuenta

mail-approved-subject = Se aprobó tu cuenta de { $name }
mail-approved-lead = Un administrador aprobó tu cuenta de { $name }. Ya puedes usarla:
mail-approved-button = Continuar

mail-token-added-subject = Nuevo token para tu cuenta de { $name }
mail-token-added-event = Se creó un token, una clave de app o un enlace de invitado para tu cuenta de { $name }. Con él, un programa o una persona invitada obtiene acceso sin tu contraseña.
mail-token-added-lead = Si no fuiste tú, revócalo aquí y cambia tu contraseña:
mail-token-added-button = Revisar mis tokens

mail-welcome-subject = Tu invitación a { $name }
mail-welcome-lead = Un administrador de { $name } creó una cuenta para ti. Para elegir tu contraseña, abre este enlace:
mail-welcome-button = Elegir mi contraseña
mail-welcome-note = Si no conoces { $name }, ignora este mensaje.

mail-people-wait-subject = Hay personas pendientes de aprobación en { $name }
mail-people-wait-lead = Hay personas que se registraron en { $name } y no pueden abrir ninguna app hasta que se las apruebe. Apruébalas o recházalas aquí:
mail-people-wait-button = Ver quién espera
mail-people-wait-note = Recibes este mensaje, como máximo una vez al día, porque tienes el rol de administrador.

mail-moved-subject = Tu cuenta de { $name } está lista
mail-moved-lead = Un administrador trasladó tu cuenta a { $name }. Inicia sesión con esta dirección de correo y la contraseña que tenías antes:
mail-moved-button = Iniciar sesión
mail-moved-note = Si olvidaste la contraseña, allí puedes elegir una nueva.

## The device flow: people sign in to a command line or a television by typing its code here.

device-flow-title = Iniciar sesión en otro dispositivo
device-flow-lead = Escribe el código que te muestra el programa o el dispositivo.
device-flow-wrong-code = Este código es incorrecto, caducó o ya se usó. Revísalo o empieza de nuevo en el dispositivo.
device-flow-heading = ¿Iniciar sesión en { $app } en otro dispositivo?
device-flow-host = { $app } podrá usar <strong>{ $host }</strong> en tu nombre.
device-flow-address = La solicitud viene de la dirección IP <strong>{ $address }</strong>.
device-flow-other-address = Tu navegador tiene otra dirección IP: { $address }. Puede que el dispositivo esté en otro lugar.
device-flow-warning = <strong>Permítelo solo si acabas de empezar tú este inicio de sesión.</strong> Si alguien te envió el código, esa persona tendría acceso en tu nombre.
device-flow-outside-network = No se puede usar { $app } desde la red de ese dispositivo.
device-flow-cancel = Cancelar este inicio de sesión
device-flow-allowed-title = Permitiste el inicio de sesión
device-flow-allowed-text = Puedes cerrar esta página y volver a { $app }.
device-flow-denied-title = Rechazaste el inicio de sesión
device-flow-denied-text = { $app } no obtiene acceso con esta solicitud. Puedes cerrar esta página.

## AI agents: programs such as Claude or Cursor that use a service in a person's name.

agent-consent-title = Permitir un agente de IA
agent-consent-heading = ¿Permitir que un agente de IA use { $service }?
agent-consent-lead = El agente actuará allí en tu nombre. Iniciaste sesión como <strong>{ $email }</strong>.
agent-consent-service = Servicio
agent-consent-service-hint = También incluye las direcciones que están bajo esta.
agent-consent-destination = Quién recibe el acceso
agent-on-device = Un programa de este dispositivo
agent-consent-name = El agente dice llamarse
agent-consent-name-hint = Nadie ha verificado este nombre.
agent-unnamed = Agente sin nombre
agent-consent-device-warning = Cualquier programa de este dispositivo puede usar este nombre. Permítelo solo si acabas de pedirle a un agente que se conecte.
agent-consent-host-warning = Permítelo solo si acabas de pedirle a un agente en { $host } que se conecte.
agent-consent-duration = El agente conserva su acceso después de que cierres sesión. Puedes revocarlo cuando quieras en <apps>Apps vinculadas</apps>.

agent-refused-title = Este agente no puede conectarse
agent-refused-request = El agente que te envió aquí hizo una solicitud que no se puede aceptar. Intenta conectarlo de nuevo o avisa a un administrador.
agent-refused-callback = El agente quiere que su acceso se envíe a { $callback }, lo cual no está permitido aquí. Si confías en este agente, pide a un administrador que lo permita.
agent-refused-max-age = { $service } pide periódicamente a las personas que confirmen quiénes son. Un agente no puede hacerlo, así que no puede usar este servicio.

agent-list-title = Agentes de IA
agent-list-hint = Cada uno de estos agentes puede usar un servicio en tu nombre, incluso con tu sesión cerrada. Los agentes eligieron sus propios nombres.
agent-list-service = Puede usar { $service }
agent-list-allowed-host = Permitido el { $date } para { $host }
agent-list-allowed-device = Permitido el { $date } para un programa de tu dispositivo
agent-revoke = Revocar
agent-revoke-label = Revocar el acceso de { $name } a { $service }
agent-revoked = El agente ya no tiene acceso.

## Choosing a language.

language-label = Idioma
language-switch = Cambiar idioma: { $language }
language-hint = Las páginas y los correos usan este idioma. Las apps en las que inicies sesión también pueden usarlo.
language-automatic = Idioma del navegador
language-save = Guardar idioma
language-saved = Se guardó tu idioma.
language-unknown = Este idioma no está disponible aquí.
language-scope = Tu idioma
passkey-unnamed = Llave de acceso
