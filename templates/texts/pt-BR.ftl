### Brazilian Portuguese. Machine-translated from en.ftl; no native speaker has reviewed it.
### To correct a text, edit it here and open a pull request, or replace it in your own cluster: docs/users/branding.md#replace-a-text.
### Address: “você”. Terms: entrar (noun: login), sair, chave de acesso (passkey), verificação em duas etapas, app autenticador, código de recuperação, chave de app (key), link de visitante, encerrar (end), a administração (an administrator), admin (the role).

## What several pages share: the frame, fields and buttons.

common-password-hint = Pelo menos { $count } caracteres. O tamanho é o que mais importa: use algumas palavras que só você combinaria.
common-or = { $first } ou { $second }

common-skip = Pular para o conteúdo
common-menu-of = Menu de { $name }
common-menu-main = Principal
common-menu-home = Início
common-menu-apps = Apps
common-menu-account = Conta
common-menu-admin = Administração
common-menu-sign-out = Sair
common-privacy = Privacidade
common-terms = Termos
common-maker = Sojourn
common-get-help = Ajuda
common-optional = opcional
common-show-password = Mostrar a senha
common-first-name = Nome
common-last-name = Sobrenome
common-username = Nome de usuário
common-username-hint = Ele aparece nos serviços e serve para entrar. Até 20 letras, números, pontos, - e _.
common-code = Código
common-continue-with = Continuar com { $provider }
common-copied = Copiado
common-copy = Copiar
common-copy-all = Copiar tudo
common-no-passkey = { $create ->
    [true] Nenhuma chave de acesso foi adicionada. Tente novamente ou use outro método.
   *[false] Nenhuma chave de acesso foi usada. Tente novamente ou use outro método.
}
common-action = Ação
common-session = Sessão
common-session-expires = Expira em
common-session-seconds = { $count ->
    [one] segundo
   *[other] segundos
}
common-session-time-left = Tempo restante
common-session-ends = { $fixed ->
    [true] A sessão termina em { $duration }, mesmo que você a use.
   *[false] A sessão termina em { $duration } se você não a usar.
}
common-device = { $browser } no { $system }
common-device-unknown = Navegador desconhecido
common-session-times = Você entrou em { $begun }. A sessão expira { $ends }.
common-session-end = Encerrar a sessão de { $device } em { $address }
common-end = Encerrar

## Signing in and out.

signin-title = Entrar
signin-to-service = para continuar em <strong>{ $service }</strong>
signin-email = E-mail
signin-email-or-username = E-mail ou nome de usuário
signin-password = Senha
signin-remember = Manter a sessão neste dispositivo
signin-with-passkey = Entrar com chave de acesso
signin-forgot = Não consegue entrar?
signin-ask-admin = Não consegue entrar? A administração pode fornecer um link para você definir uma nova senha.
signin-new-here = Primeira vez aqui? <signup>Cadastre-se</signup>
signin-back = Voltar ao login
signin-no-match = { $has_usernames ->
    [true] O nome de usuário e a senha não conferem. Verifique os dois ou defina uma nova senha.
   *[false] O e-mail e a senha não conferem. Verifique os dois ou defina uma nova senha.
}
signin-passkey-refused = Esta chave de acesso não foi aceita. Ela pode ter sido removida da sua conta. Tente novamente ou entre com sua senha.
signin-directory-down = Não é possível acessar o diretório da sua organização no momento. Se a sua conta vem de lá, tente novamente mais tarde.
signin-directory-password-expired = Esta senha expirou ou é temporária. Altere-a no diretório da sua organização ou fale com o suporte. Depois, entre com a nova.
signin-directory-restricted = Sua organização só permite entrar com esta conta em determinados horários ou computadores. Fale com o suporte.
signin-passkey-unconfirmed = Esta chave de acesso ainda não foi confirmada. Entre de outra forma e depois abra o link do e-mail sobre ela.
signin-provider-unproved = { $provider } não confirma seu endereço de e-mail.
signin-connect-provider = { $can_sign_up ->
    [true] Entre aqui uma vez ou cadastre-se para conectar sua conta { $provider } { $account }.
   *[false] Entre aqui uma vez para conectar sua conta { $provider } { $account }.
}
signin-notice-password-set = Sua senha foi definida. Use-a para entrar.
signin-notice-second-step = Sua senha foi definida. Entre com ela e depois use sua chave de acesso, seu app ou um código de recuperação.
signin-notice-account-created = Sua conta foi criada. Você já pode entrar.
signin-notice-expired = O login demorou demais. Comece de novo.
signin-notice-link-shortened = Seu link é longo demais para ser guardado. Abra-o novamente depois de entrar.
signin-for-link = Entre para continuar com o link do seu e-mail.
signin-for-new-email = Para confirmar seu novo endereço de e-mail, entre com o anterior. O novo só funciona depois disso.
signin-cookies-blocked = Você não entrou porque seu navegador não guardou o cookie. Permita cookies para este site, abra-o em { $url } e entre novamente.
signin-cookie-domain-refused = Você não entrou porque seu navegador recusou o cookie de { $domain }. Entre em { $url }. Se você já estiver nesse endereço, avise quem cuida deste site: os navegadores não aceitam o valor da configuração sessions.domain.

signout-title = Sair
signout-question = Quer sair?
signout-asked-by = { $app } pediu para encerrar sua sessão.
signout-as = Você entrou como { $email }. Ao sair, sua sessão também é encerrada nos serviços que a compartilham.
signout-guest = Isso encerra a sessão deste navegador.
signout-stay = Manter a sessão
signout-cancel = Cancelar

## Signing up, forgotten passwords, and the pages that links in mails open.

signup-title = Cadastre-se
signup-have-account = Já tem uma conta? <signin>Entrar</signin>
signup-needs-approval = A administração precisa aprovar sua nova conta antes que você possa usá-la.
signup-enter-address = Digite seu e-mail. Enviaremos uma mensagem para você criar sua conta.
signup-closed-title = O cadastro está fechado
signup-closed-why = Só a administração pode criar contas aqui. Fale com ela se precisar de uma.
signup-closed-home = Ir para a página inicial
signup-create-title = Crie sua conta
signup-invited-title = Você recebeu um convite para { $name }
signup-link-sent = Para continuar, abra o link que enviamos para este endereço.
signup-for = para <strong>{ $email }</strong>
signup-create = Criar conta
signup-with-passkey = Usar chave de acesso em vez de senha
signup-first-name-missing = Preencha todos os campos.

waiting-title = Aguardando aprovação
waiting-for-service = Sua conta { $email } está pronta. A administração de { $name } precisa aprová-la antes que você possa abrir { $service }.
waiting-for-apps = Sua conta { $email } está pronta. A administração de { $name } precisa aprová-la antes que você possa abrir os apps.
waiting-mail = Você receberá um e-mail quando isso acontecer.
waiting-support = Em caso de dúvida: <support>{ $label }</support>
waiting-check = Verificar novamente
waiting-account = Sua conta

enter-title = Mais uma etapa
enter-needs-factor = Esta página exige uma chave de acesso ou um código de app autenticador.
enter-needs-factor-for = Esta página de { $service } exige uma chave de acesso ou um código de app autenticador.
enter-add-factor = Sua conta { $email } ainda não tem nenhum desses métodos. Adicione um e depois continue.
enter-unconfirmed = Você adicionou um método, mas ainda não o confirmou. Abra o link do e-mail que enviamos para { $email }.
enter-bad-link = Este link tem um valor inválido para { $name }. Abra novamente a página que você queria.
enter-to-security = Ver seus métodos de login

ask-verify-title = Confirme seu e-mail
ask-verify-why = Enviaremos um e-mail para comprovar que o endereço é seu.
ask-recover-why = Esqueceu sua senha? Enviaremos um e-mail para você definir uma nova.
ask-recover-no-mail = A administração pode fornecer um link para você definir uma nova senha, mesmo que você tenha perdido sua chave de acesso ou seu celular.
ask-no-mail = A administração pode fazer isso por você.
ask-send = Enviar e-mail

code-title = Confira sua caixa de entrada
code-sent = { $purpose ->
    [sign_up] Enviamos um e-mail para <strong>{ $email }</strong> para você criar sua conta.
    [recover] Enviamos um e-mail para <strong>{ $email }</strong> para você definir uma nova senha.
    [change_email] Enviamos um e-mail para <strong>{ $email }</strong> para que este passe a ser seu endereço.
    [confirm_factor] Enviamos um e-mail para <strong>{ $email }</strong> para confirmar sua nova chave de acesso ou seu novo app.
   *[verify_email] Enviamos um e-mail para <strong>{ $email }</strong> para confirmar que é você.
}
code-sent-by-username = Se houver uma conta com o nome de usuário <strong>{ $name }</strong>, enviamos ao endereço dela um e-mail para definir uma nova senha.
code-label = Código do e-mail
code-instead-of-link = Ou digite o código do e-mail
code-hint = { $digits } dígitos. Se o e-mail não tiver um código, abra o link dele.
code-continue = Continuar
code-open-link = Abra o link do e-mail para continuar.
code-delay = Pode levar alguns minutos. Confira também a pasta de spam.
code-send-again = Reenviar
code-wrong-address = E-mail errado? <again>Digite novamente</again>
code-wrong-username = Nome de usuário errado? <again>Digite novamente</again>
code-not-now = Agora não
code-malformed = Digite os { $digits } dígitos que estão no e-mail.
code-wrong = Este código está incorreto. Use o código do e-mail mais recente ou abra o link dele.
code-expired = Este código não funciona mais: ele vale por dez minutos e só no navegador que o solicitou. Abra o link do e-mail ou peça um novo.
code-used-up = Houve tentativas demais com este código. Abra o link do e-mail ou peça um novo.
code-links-only = Foram digitados códigos incorretos demais. Em vez do código, use o link do e-mail.
code-unknown = Este navegador não está aguardando um código. Se você pediu um e-mail, abra o link dele.
code-done-title = Etapa concluída
code-done = O link ou o código do e-mail enviado para <strong>{ $email }</strong> foi usado.
code-done-sign-in = Entre para continuar neste navegador.

link-confirm-title = { $purpose ->
    [change_email] Altere seu e-mail
   *[verify_email] Confirme seu e-mail
}
link-confirm-why = { $purpose ->
    [change_email] A partir de agora, você entra com este endereço.
   *[verify_email] Este endereço pertence a você. Se estiver alterando sua conta, isso também confirma que é você. Se você não pediu o e-mail, saia desta página: outra pessoa pode ter usado este navegador.
}
link-confirm-button = { $purpose ->
    [change_email] Alterar e-mail
   *[verify_email] Confirmar e-mail
}
link-invalid-title = Este link não funciona
link-invalid-factor = Ele já foi usado, ou a chave de acesso ou o app que ele confirma foi removido ou substituído.
link-invalid-factor-next = A página Segurança mostra os métodos que você tem.
link-invalid-security = Abrir a página Segurança
link-invalid-why = Ele já foi usado ou expirou. Talvez tenha sido substituído por um link mais recente.
link-invalid-ask-again = Peça um novo. Se você já usou este link, basta entrar.
link-invalid-next = Se você tem uma conta, entre: talvez já esteja tudo pronto. Para receber outro link, repita a etapa que gerou este ou peça a quem convidou você.
link-invalid-new = Pedir novo link
link-other-title = Este link é de outra conta
link-other-as = Você entrou como <strong>{ $email }</strong>.
link-other-next = Saia e depois entre na conta à qual este link pertence. O link continua válido.

link-password-title = Defina uma senha
link-password-effect = { $has_second_factor ->
    [true] Este link só funciona uma vez. Ele encerra todas as outras sessões e todos os tokens desta conta. Depois, entre com a nova senha e use sua chave de acesso, seu app ou um código de recuperação.
   *[false] Este link só funciona uma vez. Ele encerra todas as outras sessões e todos os tokens desta conta. Em seguida, você entra aqui automaticamente.
}
link-password-button = Definir senha
link-admin-title = Crie a primeira conta de admin
link-admin-why = Ainda não há uma conta de admin. Esta será a primeira.
link-admin-has-account = Se você já se cadastrou, digite o e-mail e a senha da sua conta.
link-admin-once = Este link só funciona uma vez, e apenas enquanto não houver admin.
link-admin-own-password = Senha da sua conta
link-admin-become = Tornar-me admin
link-admin-create = Criar conta de admin
link-admin-other-password = Este endereço já tem uma conta com outra senha.

recover-title = Defina uma nova senha
recover-first-title = Escolha sua senha
recover-welcome = Boas-vindas a { $name }
recover-first-for = Escolha uma senha para <strong>{ $email }</strong>
recover-effect = { $keeps_factor ->
    [true] Isso encerra todas as outras sessões e remove tokens de acesso, chaves de acesso e apps autenticadores, exceto o método que você usar aqui. Você pode adicioná-los novamente depois. No entanto, alguns apps podem manter sua sessão ativa.
   *[false] Isso encerra todas as outras sessões e remove tokens de acesso, chaves de acesso e apps autenticadores. Você pode adicioná-los novamente depois. No entanto, alguns apps podem manter sua sessão ativa.
}
recover-codes-kept = Seus códigos de recuperação continuam válidos, a menos que você use um deles aqui. Nesse caso, todas as suas chaves de acesso, seu app e os códigos restantes são removidos, e a verificação em duas etapas é desativada.
recover-codes-removed = Isso também remove seus códigos de recuperação.
recover-new-password = Nova senha
recover-code = Código
recover-code-hint = Do seu app autenticador ou um dos seus códigos de recuperação.
recover-button = Definir senha
recover-with-passkey = Definir senha com a chave de acesso
recover-use-code = Usar um código
recover-use-passkey = Usar chave de acesso em vez de código
recover-lost-all = Perdeu o dispositivo e os códigos? A administração pode redefinir a verificação em duas etapas.

## The second step of a sign-in, and confirming that it is you.

passkey-use = Usar chave de acesso
passkey-needs-script = As chaves de acesso precisam de JavaScript, que está desativado neste navegador.
passkey-known = Este dispositivo já tem uma chave de acesso sua.
factor-not-now = Agora não

second-step-service = para continuar em <strong>{ $service }</strong>
second-step-app-code = Código do seu app autenticador
second-step-recovery-code = Código de recuperação
second-step-recovery-hint = Você salvou esses códigos ao configurar a verificação em duas etapas. Cada um só funciona uma vez.
second-step-passkey = Esta conta tem uma chave de acesso. Seu dispositivo pedirá sua impressão digital, seu rosto ou o PIN dele.
second-step-use-app = Usar o app autenticador
second-step-no-codes = Seus códigos acabaram? A administração pode redefinir a verificação em duas etapas.
second-step-lost = Perdeu o dispositivo? <recovery>Use um código de recuperação</recovery>
second-step-lost-without-codes = Perdeu o dispositivo? A administração pode redefinir a verificação em duas etapas.
second-step-wrong-passkey = Esta chave de acesso não foi aceita. Tente novamente ou use outro método.
second-step-wrong-app-code = Este código está incorreto ou já foi usado. O app mostra um novo a cada 30 segundos.
second-step-wrong-recovery-code = Este código de recuperação está incorreto ou já foi usado. Cada um só funciona uma vez.

confirm-title = Confirme que é você
confirm-to-continue = Confirme que é você para continuar
confirm-to-continue-to = Confirme que é você para continuar em { $service }
confirm-to-change-email = Confirme que é você para alterar seu endereço de e-mail
confirm-to-set-password = Confirme que é você para definir uma nova senha
confirm-to-delete-account = Confirme que é você para excluir sua conta
confirm-to-add-app = Confirme que é você para adicionar um app autenticador
confirm-to-add-passkey = Confirme que é você para adicionar uma chave de acesso
confirm-to-remove-app = Confirme que é você para remover seu app autenticador
confirm-to-remove-passkey = Confirme que é você para remover a chave de acesso “{ $name }”
confirm-to-remove-lost = Confirme que é você para remover o que perdeu
confirm-to-make-codes = Confirme que é você para gerar novos códigos de recuperação
confirm-to-choose-second-step = { $demanded ->
    [true] Confirme que é você para ativar a verificação em duas etapas
   *[false] Confirme que é você para desativar a verificação em duas etapas
}
confirm-to-connect = Confirme que é você para conectar uma conta externa
confirm-to-disconnect = Confirme que é você para desconectar sua conta { $provider }
confirm-to-make-token = Confirme que é você para criar um token
confirm-to-make-key = Confirme que é você para criar uma chave de app
confirm-to-make-guest-link = Confirme que é você para criar um link de visitante
confirm-to-end-key = Confirme que é você para encerrar a chave de app “{ $name }”
confirm-to-end-guest-link = Confirme que é você para encerrar o link de visitante “{ $name }”
confirm-to-end-token = Confirme que é você para encerrar o token “{ $name }”
confirm-to-invite = Confirme que é você para convidar alguém
confirm-to-withdraw = Confirme que é você para cancelar um convite
confirm-to-change-group = Confirme que é você para alterar o grupo
confirm-to-change-app = Confirme que é você para alterar o app
confirm-to-change-access = Confirme que é você para alterar regras de acesso
confirm-to-change-settings = Confirme que é você para alterar as configurações
confirm-to-approve = Confirme que é você para aprovar { $email }
confirm-to-disable = Confirme que é você para desativar { $email }
confirm-to-enable = Confirme que é você para ativar { $email }
confirm-to-make-admin = Confirme que é você para tornar { $email } admin
confirm-to-remove-admin = Confirme que é você para retirar de { $email } a função de admin
confirm-to-reset-factors = Confirme que é você para remover as chaves de acesso, o app e os códigos de { $email }
confirm-to-sign-out-user = Confirme que é você para encerrar as sessões de { $email }
confirm-to-recover-user = Confirme que é você para permitir que { $email } defina uma nova senha
confirm-to-delete-user = Confirme que é você para excluir { $email }
confirm-to-set-groups = Confirme que é você para alterar os grupos de { $email }
confirm-to-change-user = Confirme que é você para alterar a conta de { $email }
confirm-why = Isso protege { $email } caso outra pessoa use seu navegador.
confirm-code = Código do seu app autenticador ou código de recuperação
confirm-password = Senha
confirm-continue = Continuar
confirm-with-provider = Continuar com { $provider }
confirm-by-mail = Você também pode confirmar por um link enviado para { $email }.
confirm-send-mail = Enviar e-mail
confirm-use-code = Confirmar com o código
confirm-mailed = Enviamos um e-mail para { $email }. Abra o link dele neste navegador e depois continue aqui.
confirm-no-password = Esta conta ainda não tem senha. Defina uma com um link fornecido pela administração e use-a para confirmar.
confirm-no-password-command = No servidor, este comando exibe o link: <code>{ $command }</code>
confirm-wrong-password = Esta não é a sua senha.
confirm-wrong-code = Este código está incorreto ou já foi usado.
confirm-wrong-passkey = Esta chave de acesso não foi aceita.

confirm-factor-title = { $step ->
    [true] Ative a verificação em duas etapas
   *[false] Confirme sua chave de acesso
}
confirm-factor-explained = { $step ->
    [true] A partir de agora, para entrar também será preciso usar a chave de acesso ou o app que você acabou de adicionar. Se você não adicionou nenhum dos dois, outra pessoa sabe sua senha: saia desta página e altere a senha.
   *[false] Depois disso, ela vale como dois fatores e é mantida quando você altera sua senha. Se você não adicionou uma chave de acesso, outra pessoa sabe sua senha: saia desta página e altere a senha.
}
confirm-factor-code = Código do seu novo app ou um novo código de recuperação
confirm-factor-code-hint = Cada código funciona uma única vez. Se o app ainda mostrar o que você já digitou, aguarde o próximo.
confirm-factor-submit = Confirmar
confirm-factor-with-passkey = Confirmar com a nova chave de acesso

## Passwords, passkeys, authenticator apps and recovery codes of an account.

offer-title = Entre mais rápido da próxima vez
offer-explained = Com uma chave de acesso, você entra usando sua impressão digital, seu rosto ou o PIN deste dispositivo. Sua senha continua funcionando.
offer-accept = Criar chave de acesso
offer-effects = Crie-a somente em um dispositivo seu. Isso encerra, uma única vez, suas sessões nos outros dispositivos.
offer-confirm = Depois, abra o link que enviaremos por e-mail. Até lá, a chave de acesso não estará confirmada e será removida se uma nova senha for definida.
offer-decline = Não quero, continuar
offer-decline-to = Não quero, continuar em { $service }

lost-title = Você perdeu seu dispositivo?
lost-codes-left = { $count ->
    [0] Você entrou com seu último código de recuperação.
    [one] Você entrou com um código de recuperação. Resta 1 código.
   *[other] Você entrou com um código de recuperação. Restam { $count } códigos.
}
lost-choose = Escolha o que você perdeu, para que ninguém mais possa usar.
lost-device = { $kind ->
    [passkey] Chave de acesso <strong>{ $name }</strong>, adicionada em { $added }
   *[totp] <strong>App autenticador</strong>, adicionado em { $added }
}
lost-replace = Substituir por nova chave de acesso
lost-remove = Apenas remover
lost-remove-hint = { $required ->
    [true] É preciso manter uma chave de acesso ou um app. Você também pode <app>configurar um novo app autenticador</app>.
   *[false] Se você apenas remover sua última chave de acesso ou app, a verificação em duas etapas será desativada. Você também pode <app>configurar um novo app autenticador</app>.
}
lost-nothing-chosen = Primeiro escolha o que você perdeu.
lost-nothing = Não perdi nada, continuar
lost-nothing-to = Não perdi nada, continuar em { $service }

security-title = Segurança
security-continue-to = Continuar em { $service }
security-did-password = Sua senha foi alterada e suas outras sessões foram encerradas.
security-did-disconnected = Sua senha foi alterada e suas outras sessões foram encerradas. Suas contas externas foram desconectadas: conecte-as novamente se você as usa para entrar. Os grupos dessas contas voltam na próxima vez que você entrar com elas.
security-did-added = A partir de agora, você pode entrar com este método. Suas outras sessões foram encerradas.
security-did-removed = O método foi removido e suas outras sessões foram encerradas.
security-did-chosen = Sua escolha foi salva e suas outras sessões foram encerradas.
security-did-mail = Enviamos um e-mail para você. Abra o link dele para concluir.
security-did-confirmed = O método foi confirmado e vale a partir de agora.
security-did-confirm-nothing = Não há nada para confirmar: o que você adicionou foi removido.
security-did-shown = Esses códigos foram exibidos uma única vez. Se você não os salvou, gere novos.
security-did-proved = Tudo certo. Agora digite a nova senha.
security-did-recovered = Sua senha foi definida. Suas chaves de acesso, seu app e seus códigos de recuperação foram removidos, por isso a verificação em duas etapas está desativada. Adicione novamente uma chave de acesso ou um app.
security-did-expired = Isso demorou demais. Comece de novo.
security-factor-required = { $name } exige um segundo método para confirmar sua identidade. Adicione uma chave de acesso ou um app autenticador para continuar.
security-mail-title = Falta uma etapa
security-mail-passkey = Você já pode entrar com sua nova chave de acesso. Para mantê-la quando sua senha mudar e usá-la na verificação em duas etapas, abra o link do e-mail enviado para { $email }.
security-mail-second-step = Abra o link do e-mail que enviamos para { $email }. A partir daí, o que você adicionou passa a valer e só a senha não basta mais.
security-mail-again = Reenviar e-mail
security-mail-missing = Se o e-mail não chegar, peça à administração um link para definir uma nova senha. O que você adicionar logo em seguida vale imediatamente.
security-next-title = Seu próximo login
security-next-plain = { $password ->
    [true] Basta a sua senha.
   *[false] Você não tem senha nem chave de acesso. Adicione uma delas para sempre conseguir entrar aqui.
}
security-next-passkey = { $password ->
    [true] Use uma chave de acesso ou sua senha. Basta uma das duas.
   *[false] Use uma chave de acesso. Seus outros métodos de login funcionam sem ela.
}
security-next-demanded-passkey = { $app ->
    [true] Basta uma chave de acesso. Se usar a senha, você também precisa de uma chave de acesso ou de um código do seu app.
   *[false] Basta uma chave de acesso. Só a senha não basta: em um dispositivo sem chave de acesso, você também precisa de um código de recuperação.
}
security-next-demanded-app = Depois da senha, você precisa de um código do seu app autenticador.
security-step-on = Verificação em duas etapas ativada
security-step-off = Verificação em duas etapas desativada
security-step-explained = Com a verificação em duas etapas, mesmo quem descobrir sua senha não consegue entrar. Você passa a precisar de uma chave de acesso ou de um código de recuperação em todos os dispositivos.
security-step-demand = Ativar verificação em duas etapas
security-step-end = Desativar verificação em duas etapas
security-step-end-question = Só a senha bastará para entrar, tanto para você quanto para qualquer pessoa que a conheça. Todas as suas outras sessões serão encerradas.
security-step-end-yes = Sim, desativar
security-step-by-policy = { $name } exige a verificação em duas etapas.
security-step-impossible = Para usar a verificação em duas etapas, adicione e confirme uma chave de acesso ou um app autenticador.
security-added = Adicionado em { $added }
security-added-used = Adicionado em { $added }, último uso: { $used }
security-unconfirmed = Não confirmado
security-remove = Remover
security-remove-yes = Sim, remover
security-passkeys-title = Chaves de acesso
security-passkeys-explained = Entre com sua impressão digital, seu rosto ou o PIN do seu dispositivo. A chave de acesso substitui a senha e o código. Ela não pode ser adivinhada nem roubada por páginas falsas.
security-passkey-add = Adicionar chave de acesso
security-passkey-required = Ela é necessária aqui. Para removê-la, primeiro adicione outra chave de acesso ou um app.
security-passkey-remove-question = Você não poderá mais entrar com esta chave de acesso. Todas as suas outras sessões serão encerradas.
security-app-title = App autenticador
security-app-explained = Um app no seu celular mostra um novo código a cada 30 segundos. Você o digita depois da senha.
security-app-add = Adicionar app autenticador
security-app-move = Mudar para outro app
security-app-required = Ele é necessário aqui. Para removê-lo, primeiro adicione uma chave de acesso.
security-app-remove-question = Você não poderá mais entrar com códigos deste app. Todas as suas outras sessões serão encerradas.
security-codes-title = Códigos de recuperação
security-codes-explained = Se você perder seu dispositivo, cada um destes códigos o substitui uma vez na verificação em duas etapas.
security-codes-few = Restam poucos códigos. Gere novos antes de precisar deles.
security-codes-none = Você não tem códigos. Gere alguns antes de precisar deles.
security-codes-left = Códigos restantes: { $count }, gerados em { $made }
security-codes-new = Gerar novos códigos
security-codes-new-question = Seus códigos atuais deixarão de funcionar.
security-codes-new-yes = Sim, gerar novos códigos
security-providers-title = Contas externas
security-providers-explained = Entre com uma conta que você já tem.
security-connected = Conectada em { $connected }
security-connected-used = Conectada em { $connected }, último uso: { $used }
security-provider-connect = Conectar { $provider }
security-provider-remove-question = { $waiting ->
    [true] Você não poderá mais entrar com esta conta { $provider }. Todas as suas outras sessões serão encerradas, e os métodos de login que você ainda não confirmou por e-mail serão removidos.
   *[false] Você não poderá mais entrar com esta conta { $provider }. Todas as suas outras sessões serão encerradas.
}
security-password-title = Senha
security-password-explained = { $password ->
    [true] Uma nova senha encerra todas as suas outras sessões.
   *[false] Você entra sem senha. Se definir uma, todas as suas outras sessões serão encerradas.
}
security-password-disconnects = Isso também desconecta suas contas externas. Você pode conectá-las novamente depois. Os grupos dessas contas voltam na próxima vez que você entrar com elas.
security-password-removes = Isso também remove os métodos de login que você ainda não confirmou por e-mail.
security-password-keeps = Suas outras chaves de acesso são mantidas: remova as que você não reconhecer.
security-password-current = Senha atual
security-password-in-directory = Sua senha é a do diretório da sua organização. Altere-a lá.
security-password-new = Nova senha
security-password-change = Alterar senha
security-password-set = Definir senha
security-password-end-tokens = { $count ->
    [one] Encerrar também meu token, chave de app ou link de visitante: quem o usa perde o acesso
   *[other] Encerrar também meus { $count } tokens, chaves de app e links de visitante: quem os usa perde o acesso
}
security-wrong-password = Esta não é a sua senha atual.

new-passkey-explained = Seu dispositivo pedirá sua impressão digital, seu rosto ou o PIN dele. Nenhum desses dados sai do dispositivo.
new-passkey-next-time = { $compulsory ->
    [true] Da próxima vez, você entra com a chave de acesso. Só a senha não basta.
   *[false] Da próxima vez, você entra com a chave de acesso. Em outros dispositivos, você entra como antes.
}
new-passkey-name = Nome
new-passkey-name-hint = Para diferenciar suas chaves de acesso, por exemplo: celular
new-passkey-submit = Criar chave de acesso
new-passkey-unsupported = Se não aparecer um botão, este navegador não é compatível com chaves de acesso. <app>Adicione um app autenticador</app>

new-app-next-time = A partir daí, você precisará de um código dele depois da senha.
new-app-replaces = Ele substitui seu app atual, cujos códigos deixarão de funcionar.
new-app-scan = Leia este código com um app autenticador. Muitos gerenciadores de senhas também servem.
new-app-qr = QR code para seu app autenticador
new-app-here = O app está neste dispositivo? <open>Abra-o aqui</open> ou digite esta chave:
new-app-wait = Espere o app mostrar o próximo código. Se ele não mostrar nenhum para este site, <again>comece de novo</again>.
new-app-code = Código que o app mostra agora
new-app-submit = Adicionar app

recovery-codes-title = Seus códigos de recuperação
recovery-codes-explained = Eles substituem um dispositivo perdido na verificação em duas etapas. Cada um só funciona uma vez. <strong>Eles só são exibidos agora.</strong>
recovery-codes-owner = { $name }, { $email }
recovery-codes-save = Salve-os no seu gerenciador de senhas ou imprima esta página.
recovery-codes-wait = Falta uma etapa: abra o link do e-mail que enviamos para { $email }.
recovery-codes-saved = Já salvei os códigos

## The other pages of one's own account.

account-title = Sua conta

account-tab-profile = Perfil
account-tab-security = Segurança
account-tab-sessions = Sessões
account-tab-apps = Apps
account-tab-tokens = Tokens

account-home-welcome-name = Boas-vindas, { $name }
account-home-welcome = Boas-vindas
account-home-lead = Você entrou em todos os servidores que compartilham esta sessão.
account-home-waits = Sua conta está aguardando aprovação. Você poderá abrir os serviços que usam este login assim que a administração aprová-la.
account-home-name = Nome
account-home-email = E-mail
account-home-to-demo = Ir para a demonstração

account-profile-waits = Sua conta está aguardando aprovação. Você já pode usar esta página. Os serviços que usam este login poderão ser abertos assim que a administração aprovar sua conta.
account-profile-name = Nome
account-profile-unsaved = Você precisou entrar novamente, por isso seu nome ainda não foi salvo. Confira-o e depois salve.
account-profile-save-names = Salvar nome
account-profile-details = Informações
account-profile-username-hint = Você pode usá-lo para entrar.
account-profile-fixed = A administração pode alterar isto.
account-profile-in-directory = Seu nome e seu endereço de e-mail vêm do diretório da sua organização. Altere-os lá.
account-profile-save-details = Salvar informações

account-email = Endereço de e-mail
account-email-confirmed = Confirmado
account-email-unconfirmed = Não confirmado
account-email-confirm = Este endereço ainda não foi confirmado, por isso os serviços não o veem. <send>Enviar e-mail de confirmação</send>
account-email-admin-confirms = Os serviços verão seu endereço depois que a administração confirmar que ele é seu.
account-email-hint = { $mail ->
    [true] Você o usa para entrar. Se mudar de endereço, enviaremos um link para confirmar o novo.
   *[false] Você o usa para entrar.
}
account-email-change = Alterar e-mail

account-data = Seus dados
account-data-hint = Você é membro desde { $date }. O arquivo contém os dados da sua conta, mas não o registro da sua atividade. Os serviços mantêm seus próprios dados.
account-data-download = Baixar seus dados

account-delete = Excluir conta
account-delete-question = Isso exclui sua conta e encerra todas as suas sessões e todos os seus tokens. Não é possível desfazer.
account-delete-which = Você está excluindo a conta { $email }.
account-delete-yes = Sim, excluir minha conta

account-deleted = Sua conta foi excluída
account-deleted-lead = Todas as suas sessões foram encerradas. No entanto, alguns apps podem manter sua sessão ativa. Os serviços que você usou podem manter dados próprios: peça a eles que os excluam.
account-deleted-to-start = Ir para o início

account-connect-title = Conectar uma conta
account-connect-question = Conectar sua conta { $provider }?
account-connect-effect = A partir de agora, você poderá usá-la para entrar na conta { $email }. Suas outras sessões serão encerradas. Só continue se esta conta { $provider } for sua.
account-connect = Conectar
account-connect-not-now = Agora não

account-sessions = Onde você tem sessões ativas
account-sessions-hint = Encerre qualquer sessão que você não reconheça e depois <change>altere sua senha</change>.
account-sessions-short-for-roles = Contas com uma função, como esta, sempre recebem aqui uma sessão curta, mesmo com “Manter a sessão neste dispositivo”.
account-sessions-current = Esta sessão
account-sessions-end-others = Encerrar todas as outras
account-sessions-end-question = Isso encerra todas as suas sessões, menos esta. No entanto, alguns apps podem manter sua sessão ativa.
account-sessions-end-yes = Sim, encerrar

account-apps-title = Apps conectados
account-apps = Apps que conhecem você
account-apps-none = Nenhum app conectado
account-apps-hint = Você entrou nestes apps com esta conta. Se você encerrar o acesso de um app, ele poderá manter seu login até a sessão dele terminar. Você pode entrar nele novamente quando quiser.
account-apps-current = Esta sessão
account-apps-since = { $offline ->
    [true] Desde { $date }, mesmo depois que você sai
   *[false] Desde { $date }
}
account-apps-receives = Recebe
account-apps-end = Encerrar o acesso de { $app }
account-apps-none-hint = Os apps em que você entra com esta conta aparecem aqui.

account-tokens = Seus tokens
account-tokens-none = Nenhum token ainda
account-tokens-new = { $kind ->
    [key] Sua nova chave de app
    [guest_link] Seu novo link de visitante
   *[token] Seu novo token
}
account-tokens-copy = Copie agora: este valor só é exibido uma vez.
account-tokens-hint = Os tokens permitem que programas ajam em seu nome sem a sua senha. Um token vale até expirar ou até você encerrá-lo. Ao alterar sua senha, você escolhe se os tokens também são encerrados. Redefinir a senha por um link encerra os tokens.
account-tokens-until = Para { $scopes }, até { $date }
account-tokens-endless = Para { $scopes }, sem prazo
account-tokens-used = Criação: { $created }, último uso: { $used }
account-tokens-unused = Criação: { $created }, nenhum uso
account-tokens-end = { $kind ->
    [key] Encerrar a chave de app { $name }
    [guest_link] Encerrar o link de visitante { $name }
   *[token] Encerrar o token { $name }
}
account-tokens-create-title = Criar um token
account-tokens-name = Nome
account-tokens-valid-for = Validade
account-tokens-year = um ano
account-tokens-never = até eu encerrar
account-tokens-scopes = O que ele pode fazer?
account-tokens-scope-profile = Ver quem você é
account-tokens-scope-sessions = Listar e encerrar suas sessões
account-tokens-scope-admin = Agir como admin
account-tokens-scope-settings = Alterar configurações, grupos e apps
account-tokens-scope-people = Gerenciar contas de pessoas, até onde sua função permitir
account-tokens-scope-read-settings = Ler configurações, grupos e apps
account-tokens-scope-activity = Ler o registro de auditoria
account-tokens-create = Criar token

account-keys = Chaves de app
account-keys-hint = Uma chave de app serve para um app de celular ou programa que não consegue mostrar a página de login. Ela abre um único app para você, e nada mais.
account-keys-how = Se o programa pedir nome de usuário e senha, digite qualquer nome e use esta chave como senha. Se ele permitir adicionar um cabeçalho, chame-o de Sojourn-Token e use esta chave como valor.
account-keys-create-title = Criar uma chave de app
account-keys-only = Endereço do app
account-keys-only-hint = Por exemplo, photos.example.com, ou files.example.com/dav para apenas essa parte.
account-keys-name-hint = Onde você vai usá-la, como “Meu celular”.
account-keys-create = Criar chave de app

account-guest-links = Links de visitante
account-guest-links-hint = Um link de visitante permite que pessoas sem conta vejam uma página que você pode abrir. Quando você o encerra, elas perdem o acesso imediatamente.
account-guest-links-how = Envie-o somente a quem tem permissão para ver a página: qualquer pessoa com o link consegue usá-lo.
account-guest-links-left = { $count ->
    [0] Não restam usos. Visitantes que já abriram o link continuam com acesso.
    [one] Resta { $count } uso de { $all }
   *[other] Restam { $count } usos de { $all }
}
account-guest-links-create-title = Criar um link de visitante
account-guest-links-url = Endereço da página
account-guest-links-url-hint = Copie-o do navegador. Visitantes também podem abrir tudo o que fica abaixo dele, como /2026/may abaixo de /2026. O que vem depois de ? ou # não limita o acesso.
account-guest-links-also = Outras partes do app
account-guest-links-also-hint = Se a página precisar de imagens ou estilos de outro lugar, informe essas partes, como /assets /images.
account-guest-links-uses = Quantas vezes ele pode ser usado?
account-guest-links-uses-hint = Cada uso dá acesso a um navegador, até o link expirar.
account-guest-links-name-hint = Não aparece para visitantes.
account-guest-links-create = Criar link de visitante

guest-title = Uma página foi compartilhada com você
guest-lead = Com este link, você pode abrir uma página em { $host } sem ter conta, até { $date }.
guest-uses = { $count ->
    [one] Ele pode ser usado mais { $count } vez. Abra-o no navegador em que você quer ver a página.
   *[other] Ele pode ser usado mais { $count } vezes.
}
guest-open = Abrir a página
guest-again = Já usou este link neste navegador? <page>Vá direto para a página</page>
guest-used-title = Os usos deste link acabaram
guest-used-text = Ele não pode dar acesso a outro navegador. Peça um novo a quem o enviou.
guest-invalid-title = Este link não funciona
guest-invalid-text = Ele expirou, foi encerrado ou está incompleto. Peça um novo a quem o enviou.

account-did-details = Suas informações foram salvas.
account-did-names = Seu nome foi salvo.
account-did-address = Seu endereço de e-mail foi alterado para { $email }.
account-did-email = Seu endereço de e-mail foi confirmado.
account-did-proved = Obrigado. Agora digite o novo endereço de e-mail.
account-did-end-session = A sessão foi encerrada.
account-did-end-others = Todas as suas outras sessões foram encerradas.
account-did-gone = A sessão já tinha sido encerrada.
account-did-end-app = O app não tem mais acesso à sua conta.
account-did-shown = Novos tokens, chaves de app e links de visitante só são exibidos por cinco minutos. Se você não salvou o valor, encerre-o e crie outro.
account-did-end-token = O token não é mais válido.
account-did-end-key = A chave de app não é mais válida.
account-did-end-guest-link = O link de visitante não é mais válido, e quem o usava perdeu o acesso.

account-wrong-lifetime = Escolha um dos prazos oferecidos.

## The pages of administrators.

admin-history-deleted-admin = admin cuja conta foi excluída
admin-history-operator = um comando em um nó
admin-history-approved = Conta aprovada
admin-history-verified = Conta aprovada e e-mail confirmado
admin-history-disabled = Conta desativada
admin-history-enabled = Conta ativada
admin-history-made-admin = Tornou-se admin
admin-history-removed-admin = Direitos de admin removidos
admin-history-reset-factors = Chaves de acesso, apps e códigos removidos
admin-history-ended-sessions = Todas as sessões encerradas
admin-history-ended-session = Uma sessão encerrada
admin-history-groups = Grupos alterados
admin-history-details = Informações alteradas
admin-history-email = E-mail alterado
admin-history-password = Senha definida
admin-history-link = Link para nova senha criado

## The start page with the apps.

start-title = Apps
start-heading = Seus apps
start-waiting = Sua conta está aguardando aprovação. Você poderá abrir apps aqui assim que a administração aprová-la.
start-no-apps = Ainda não há apps para sua conta.
start-how-to-add = Os apps aparecem aqui quando você <add>os adiciona</add> ou quando as regras de acesso citam os hosts deles.

## Signing in to apps, and what a proxy shows instead of a service.

oauth-consent-title = Permitir um app
oauth-consent-heading = Continuar em { $app }?
oauth-consent-lead = { $app } quer saber quem você é. Você entrou como <strong>{ $email }</strong>.
oauth-consent-receives = O app recebe:
oauth-consent-native = Você continuará em um app neste dispositivo. Só permita se você acabou de iniciar o login nele.
oauth-consent-allow = Permitir
oauth-consent-deny = Não permitir
oauth-consent-other-account = Não é você? <other>Usar outra conta</other>
oauth-scope-openid = Um identificador da sua conta
oauth-scope-profile = Seu nome
oauth-scope-email = Seu endereço de e-mail
oauth-scope-groups = Seus grupos
oauth-scope-offline = Acesso a esses dados mesmo depois que você sair
oauth-refused-title = Não é possível entrar neste app
oauth-refused-text = O app que trouxe você até aqui não está configurado corretamente. Avise quem cuida dele.
oauth-denied-title = Não permitido
oauth-denied-text = Sua conta não tem acesso a { $app }.
oauth-denied-network = Não é possível abrir { $app } pela rede que você está usando.
oauth-denied-hint = Se precisar de acesso, fale com a administração.
oauth-denied-back = Voltar para { $app }
oauth-continue-at = Você continuará em { $host }.
oauth-departure-title = Um momento
oauth-continue = Continuar
oauth-continue-in-app = Você continuará no app.
oauth-signed-out-title = Você saiu
oauth-signed-out-text = Sua sessão foi encerrada, aqui e nos apps que a usam.
oauth-signed-out-no-way-back = Você pode fechar esta página. Para quem cuida do app: { $why }
oauth-sign-in-again = Entrar novamente
oauth-request-too-long = A solicitação do app é longa demais.

proxy-signed-in-as = Você entrou como { $email }.
proxy-to-account = Sua conta
proxy-to-server = Seus apps
proxy-other-account = Usar outra conta
proxy-waiting-title = Aguardando aprovação
proxy-waiting-explanation = A administração precisa aprovar sua conta antes que você possa abrir esta página.
proxy-waiting-for-app = A administração precisa aprovar sua conta antes que você possa abrir { $app }.
proxy-waiting-advice = Aguarde a aprovação e depois recarregue esta página.
proxy-forbidden-title = Não permitido
proxy-forbidden-explanation = Você não tem acesso a esta página.
proxy-forbidden-in-app = Você não tem acesso a esta página de { $app }.
proxy-forbidden-advice = Se precisar de acesso, fale com a administração.
proxy-uncovered-explanation = O acesso a esta página não foi configurado, por isso ninguém pode abri-la.
proxy-uncovered-advice = Confira o endereço. Se estiver correto, avise a administração: o log do servidor informa o que fazer.
proxy-network-explanation = Não é possível abrir esta página pela rede que você está usando.
proxy-network-advice = Conecte-se à rede ou à VPN da sua organização e tente novamente.
proxy-proof-required = Esta página exige um segundo fator ou um login recente.
proxy-proof-explanation = Primeiro é preciso confirmar que é você, por isso o que você digitou não foi salvo.
proxy-proof-advice = Para manter o que você digitou, abra o link em uma nova aba e confirme. Depois, nesta aba, volte à página anterior e reenvie o formulário.
proxy-sign-in-advice = Depois você voltará para cá.
proxy-form-explanation = Você não tem uma sessão ativa, por isso o que digitou não foi salvo.
proxy-form-advice = Para manter o que você digitou, abra o link em uma nova aba e entre. Depois, nesta aba, volte à página anterior e reenvie o formulário.
proxy-entry-title = Não foi possível entrar aqui
proxy-cookies-explanation = Seu navegador não enviou o cookie de que { $host } precisa.
proxy-cookies-advice = Permita cookies para este site e recarregue esta página. Se não resolver, avise quem cuida do site.
proxy-setup-explanation = Você entrou, mas { $host } não está configurado para aceitar esse login.
proxy-setup-advice = Avise quem cuida deste site.
proxy-ambiguous-title = Solicitação ambígua
proxy-ambiguous-advice = Verifique o endereço ou comece pela página inicial deste site.
proxy-ambiguous-host = Não é possível comparar o host deste endereço com uma regra de acesso.
proxy-ambiguous-path = O caminho deste endereço é ambíguo, por isso o acesso foi negado.
proxy-upstream-down = Não é possível acessar { $app } no momento.
proxy-upstream-busy = { $app } está recebendo solicitações demais no momento.
proxy-upstream-slow = { $app } demorou demais para responder. Sua solicitação pode ou não ter sido realizada.

## Error pages, and errors that any form can have.

error-invalid-credentials = Credenciais inválidas.
error-wait = Muitas tentativas. Aguarde { $duration }.
error-not-signed-in = Você não tem uma sessão ativa.
error-invalid-token = O token é inválido ou expirou.
error-proof-required = Confirme que é você e tente novamente.
error-rate-limited = Muitas tentativas. Tente novamente em { $seconds } s.
error-store-full = O armazenamento de sessões está cheio. Nada foi alterado.
error-quota = Suas sessões já usam toda a memória permitida por endereço IP ou conta. Nada foi alterado. Armazene menos dados ou saia das sessões de que não precisa mais.
error-cut-off = Este servidor perdeu a conexão com os outros servidores. Não é possível entrar, sair ou fazer alterações até que a conexão volte.
error-outcome-unknown = Não se sabe se a ação foi concluída. Verifique antes de tentar novamente.
error-starting = Este servidor está iniciando: { $reason }.
error-internal = Erro interno. Informe { $id } a quem cuida deste servidor.

error-page-to-start = Ir para o início
error-page-sign-in = Entrar
error-page-retry-in = Tente novamente em { $duration }.
error-page-retry-soon = Tente novamente em instantes.
error-link-title = Este link não funciona
error-link-explanation = Ele já foi usado ou expirou.
error-link-advice = Peça um novo a quem o enviou.

error-400-title = Solicitação inválida
error-400-explanation = A solicitação tem um formato inválido.
error-400-advice = Volte e tente novamente. Se não resolver, exclua os cookies deste site.
error-401-title = Entre na sua conta
error-401-explanation = É preciso entrar para ver esta página.
error-403-title = Não permitido
error-403-explanation = Você não tem permissão para fazer isso.
error-403-advice = Se você veio por um link de outro site, comece pela página inicial deste site.
error-404-title = Página não encontrada
error-404-explanation = Não há nenhuma página neste endereço. Talvez ela tenha mudado de lugar ou o link já tenha sido usado.
error-404-advice = Verifique se há erros no endereço.
error-405-title = Método não permitido
error-405-explanation = Este endereço não aceita este método de solicitação.
error-413-title = Grande demais
error-413-explanation = A solicitação é maior do que este servidor aceita.
error-413-advice = Envie menos dados.
error-415-title = Tipo incompatível
error-415-explanation = Esta página não aceita dados deste tipo.
error-422-title = Dados inválidos
error-422-explanation = Um dos valores que você enviou não é permitido.
error-422-advice = Volte e altere-o.
error-429-title = Muitas tentativas
error-429-explanation = Houve tentativas demais.
error-429-advice = Aguarde um pouco e tente novamente.
error-431-title = Cookies demais
error-431-explanation = Seu navegador está enviando cookies demais.
error-431-advice = Exclua os cookies deste site e dos outros sites do mesmo domínio.
error-503-title = Temporariamente indisponível
error-503-explanation = Não foi possível fazer isso agora. Nada foi alterado.
error-503-advice = Tente novamente mais tarde.
error-504-title = Resultado desconhecido
error-504-explanation = O servidor demorou demais. Sua solicitação pode ou não ter sido realizada.
error-504-advice = Verifique antes de tentar novamente.
error-4xx-title = Solicitação recusada
error-4xx-explanation = O servidor recusou esta solicitação.
error-4xx-advice = Volte e tente outra opção.
error-5xx-title = Erro no servidor
error-5xx-explanation = Ocorreu um erro interno. Se ele persistir, avise quem cuida deste site.
error-5xx-advice = Você pode tentar novamente.

error-cross-site = Isto foi enviado de outro site.
error-public-url = Esta página foi aberta em um endereço que não corresponde ao public_url do servidor. Dica para quem cuida do servidor: defina public_url como o endereço que as pessoas veem.
error-no-page = Não há nenhuma página neste endereço.
error-redirect = O endereço para continuar é inválido.
error-not-done = Ação não realizada: { $reason }
error-not-found = { $kind ->
    [app] App não encontrado.
    [connected-account] Conta conectada não encontrada.
    [factor] Fator não encontrado.
    [invitation] Convite não encontrado.
    [link] Link não encontrado.
    [provider] Provedor não encontrado.
    [session] Sessão não encontrada.
    [token] Token não encontrado.
    [user] Usuário não encontrado.
   *[other] Não foi possível encontrar { $name }.
}
error-outdated-form-title = Outra conta está conectada
error-outdated-form-text = Agora você entrou como { $email }. A página que você usou foi aberta antes disso, por isso nada foi alterado.
error-form-not-continued = Não é possível continuar este formulário.

## Why something was not done. The JSON API and the command line show these too, in English.

refusal-fields-missing = Preencha todos os campos.
refusal-done-already = Isso já foi feito, ou sua conta acabou de ser alterada. Verifique e tente novamente.
refusal-account-changed = Esta conta acabou de ser alterada. Tente novamente.
refusal-account-cookie = Isso também exige o cookie da conta, que é criado no login. Entre novamente para recebê-lo.
refusal-signup-needs-link = Para se cadastrar aqui, primeiro peça um link por e-mail.
refusal-email-taken = Já existe uma conta com este endereço de e-mail.
refusal-email-unchanged = Este já é o seu endereço de e-mail.
refusal-email-change-needs-proof = Primeiro adicione e confirme uma chave de acesso ou um app, ou defina uma nova senha com um link enviado por e-mail.
refusal-only-admin = Só você é admin. Primeiro torne outra pessoa admin.
refusal-login-unknown = Nenhuma conta tem este nome de usuário, e um endereço de e-mail precisa conter um @.
refusal-first-name-missing = Digite seu nome.
refusal-name-too-long = Um nome pode ter no máximo { $count } caracteres.
refusal-name-control = Um nome não pode conter caracteres de controle.
refusal-username-missing = Escolha um nome de usuário.
refusal-username-characters = O nome de usuário só pode conter letras (a–z), números, pontos, - e _.
refusal-username-first-sign = O nome de usuário não pode começar com ponto ou -.
refusal-username-first-letter = O nome de usuário precisa começar com uma letra.
refusal-username-signs = Pontos, - e _ precisam ficar sozinhos entre letras ou números.
refusal-username-taken = Este nome de usuário está em uso ou já foi de outra pessoa. Escolha outro.
refusal-username-too-long = O nome de usuário pode ter no máximo { $count } caracteres.
refusal-attribute-fixed = Só a administração pode alterar isto.
refusal-attribute-too-long = { $label } pode ter no máximo { $count } caracteres.
refusal-attribute-number = { $label } precisa ser um número, como 5 ou 2.5.
refusal-attribute-boolean = { $label } precisa ser sim ou não.
refusal-attribute-list = { $label } precisa ser uma lista de itens separados por vírgulas.
refusal-attribute-json = { $label } precisa ser um JSON válido.
refusal-attribute-control = { $label } não pode conter quebras de linha nem caracteres de controle.
refusal-password-too-short = A senha precisa ter pelo menos { $count } caracteres.
refusal-password-too-long = A senha pode ter no máximo { $count } bytes.
refusal-password-trivial = A senha não pode ser um único caractere repetido nem uma sequência simples.
refusal-password-common = Esta senha é comum demais: é uma das primeiras que invasores tentam.
refusal-password-known-words = A senha não pode ser formada pelo seu endereço de e-mail nem pelo nome deste site.
refusal-password-site-name = Esta senha é fácil demais de adivinhar: é pouco mais que o nome deste site.
refusal-password-wrong = A senha atual está incorreta.
refusal-password-unchanged = A nova senha deve ser diferente da atual.
refusal-password-changed = A senha acabou de ser alterada. Tente novamente.
refusal-tokens-full = Uma conta pode ter no máximo { $count } tokens, chaves de app e links de visitante. Primeiro encerre um deles.
refusal-token-name = Dê um nome para facilitar a identificação depois.
refusal-logo = Escolha um arquivo SVG, PNG, WebP ou JPEG de até { $size } KiB.
refusal-settings-too-large = As configurações ficariam grandes demais. Elas podem ter até { $settings } MiB, e todos os logotipos juntos, até { $logos } MiB.
refusal-settings-changed-again = Não é possível desfazer porque a configuração { $key } foi alterada novamente. Primeiro desfaça a alteração posterior.
refusal-settings-changed-meanwhile = Nesse meio-tempo, a configuração { $key } foi alterada para { $value }. Nada foi salvo; salve novamente para substituí-la.
refusal-settings-secret-again = Para outro servidor, é preciso informar o segredo novamente. Preencha também { $key }.
refusal-settings-logo-unknown = { $key } não indica nenhum logotipo enviado. Em vez disso, envie o arquivo.
refusal-settings-sign-in-again = Só quem é admin e entrou depois da alteração pode confirmá-la.
refusal-settings-on-trial = Uma alteração anterior das configurações aguarda confirmação e não poderia ser desfeita depois desta. Primeiro confirme-a ou desfaça-a.
refusal-settings-for-operators = As configurações do registro de auditoria só podem ser alteradas por comando ou arquivo de configuração.
refusal-settings-locked = As configurações estão bloqueadas (settings.locked). Só comandos e arquivos de configuração podem alterá-las.
refusal-settings-opens = Esta alteração daria acesso a mais pessoas, por isso nada foi salvo.
refusal-settings-empty-file = O arquivo de configuração não contém nenhuma configuração de todo o cluster, por isso removeria todas elas.
refusal-rule-no-client = { $target } não indica nenhum app que use OpenID Connect, por isso essa regra não protegeria nada. Para um app atrás de um proxy, informe o host dele.
refusal-check-url = Isto não é um URL nem o nome de um app com URL ou callback.
refusal-app-name-taken = Já existe um app com este nome.
refusal-app-no-host = As regras de acesso valem para o host de um app. Primeiro informe o endereço dele.
refusal-app-secrets = { $count ->
    [0] Este app não tem segredo.
    [1] Este app não tem um segredo anterior para encerrar.
    [one] Este app não tem um segredo anterior para encerrar.
   *[other] Este app já tem dois segredos válidos. Primeiro encerre o mais antigo.
}
refusal-group-members = { $count ->
    [one] O grupo ainda tem { $count } membro. Primeiro remova essa pessoa.
   *[other] O grupo ainda tem { $count } membros. Primeiro remova essas pessoas.
}
refusal-group-in-rule = A regra de { $target } cita este grupo. Primeiro altere essa regra.
refusal-group-last = Este é o último grupo que pode abrir { $target }. Sem ele, qualquer pessoa aprovada poderia. Em vez disso, altere ou remova a regra.
refusal-token-scope-unknown = Os escopos são profile, sessions, admin, settings e activity.
refusal-token-scope-missing = Escolha pelo menos um escopo.
refusal-token-scope-role = Um token com o escopo { $scope } exige uma função que esta conta não tem.
refusal-key-target = Digite o endereço de um único app, como photos.example.com ou files.example.com/dav.
refusal-key-targets = Informe no máximo { $count } partes, todas do mesmo app.
refusal-target-character = O caminho contém { $character }, que os apps interpretam de formas diferentes. Renomeie a página ou informe a pasta acima dela.
refusal-target-ending = “{ $name }” termina com um ponto ou um espaço, que alguns apps ignoram. Mude o nome ou informe a pasta acima.
refusal-key-not-accepted = { $own ->
    [true] Este app não aceita chaves de app. Verifique o endereço ou peça à administração que as permita.
   *[false] Nenhuma regra de acesso para este destino tem keys = true.
}
refusal-key-no-access = Esta conta não tem acesso a este endereço.
refusal-key-needs-recent-proof = Este endereço exige um login recente de todas as pessoas, por isso chaves de app e links de visitante não podem abri-lo.
refusal-key-needs-factor = { $own ->
    [true] Este app exige uma chave de acesso ou um código. Abra-o uma vez neste navegador e tente novamente.
   *[false] A regra de acesso tem factor = 2, mas esta conta não tem um segundo fator.
}
refusal-guest-link-not-accepted = { $own ->
    [true] Esta página não aceita links de visitante. Verifique o endereço ou peça à administração que os permita.
   *[false] Falta passes = true na regra de acesso deste URL.
}
refusal-guest-link-destination = { $own ->
    [true] Links de visitante não podem levar a este endereço. Verifique-o ou fale com a administração.
   *[false] Os navegadores não podem ser enviados para este URL. Ele precisa usar https, e web.redirect_domains precisa conter o host e a porta dele.
}
refusal-guest-link-url = Digite o endereço completo de uma página, como https://photos.example.com/2026.
refusal-target-query = Esta URL abriria outras páginas também, não só esta. Se é isso que você quer, remova o ? ou # e tudo o que vem depois.
refusal-guest-link-also = Comece cada parte com uma barra, como /assets.
refusal-guest-link-methods = Informe métodos HTTP, como POST e PUT.
refusal-guest-link-lifetime = Um link de visitante pode valer por no máximo { $count } dias.
refusal-guest-link-uses = Digite um número de usos de 1 a { $count }.
refusal-token-lifetime = Um token pode valer por no máximo { $count } dias ou até ser encerrado.
refusal-provider-unverified = Não foi possível verificar a resposta de { $label }. Tente novamente.
refusal-provider-domain = Só contas { $label } de { $domains } podem entrar aqui.
refusal-provider-address = { $label } não confirma seu endereço de e-mail, e só endereços de { $domains } podem entrar aqui. Confirme-o em { $label } ou fale com a administração.
refusal-provider-algorithm = { $label } assina as respostas de um modo que este site não consegue verificar. Avise a administração.
refusal-confirm-otherwise = Confirme com sua senha, um código ou uma chave de acesso.
refusal-provider-cancelled = O login com { $label } foi cancelado.
refusal-provider-failed = Não foi possível entrar com { $label }. Tente novamente.
refusal-provider-not-connected = Esta conta { $label } não está conectada à sua conta neste site.
refusal-provider-not-asked = { $label } não pediu que você entrasse novamente. Saia da sua conta lá.
refusal-provider-expired = Este login expirou ou começou em outro navegador ou janela. Comece de novo.
refusal-provider-use-mail = Volte e escolha receber um e-mail.
refusal-provider-use-command = No servidor, `sojourn user link { $email }` exibe um link para definir uma senha.
refusal-provider-ask-admin = Peça à administração um link para definir uma senha e use-a para confirmar.
refusal-provider-no-time = { $label } não informa quando você entrou lá, por isso não pode confirmar que é você. { $help }
refusal-provider-other-user = Esta conexão foi iniciada por outra pessoa. Comece de novo.
refusal-provider-only-way = Esta conta é seu único método de login. Primeiro defina uma senha ou adicione uma chave de acesso.
refusal-invited-needs-link = Você tem um convite. Abra o link dele para criar sua conta.
refusal-invited-other-address = A conta { $label } { $account } não tem o endereço de e-mail do convite. Troque de conta lá ou escolha uma senha aqui.
refusal-provider-taken = Outra pessoa já conectou esta conta.
refusal-providers-full = Você conectou contas demais. Primeiro remova uma.
refusal-directory-account = Esta conta é gerenciada no diretório da sua organização. Só lá é possível alterar a senha, o nome e o endereço de e-mail, ou remover a conta.
refusal-admins-only = Esta página é só para admins.
refusal-role-lacks-permission = Sua função não permite isso. Fale com a administração.
refusal-account-has-role = Só admins podem alterar uma conta que tem uma função.
refusal-recovery-needs-mail = Não há servidor de e-mail configurado, por isso o link não pode ser enviado. Peça à administração que forneça um link.
refusal-expiry-malformed = Digite uma data como 2030-01-31.
refusal-expiry-past = Esta data já passou. Escolha uma data posterior ou desative a conta.
refusal-expiry-admin = Uma conta de admin não pode expirar.
refusal-admin-exists = Já existe uma conta de admin.
refusal-admin-has-factor = Esta conta tem um segundo fator, que esta página não solicita; `sojourn user admin` a torna admin.
refusal-user-ambiguous = Este é o ID de uma conta e o endereço de outra.
refusal-approve-disabled = A conta está desativada. Primeiro ative-a.
refusal-decline-approved = A conta já foi aprovada. Em vez disso, desative-a.
refusal-own-account = Você não pode fazer isso na sua própria conta; peça a outra pessoa que seja admin.
refusal-invited-exists = já existe uma conta com este endereço
refusal-account-disabled = esta conta está desativada; primeiro ative-a
refusal-groups-full = uma pessoa pode estar em no máximo { $count } grupos
refusal-group-name = o nome de um grupo deve ter de 1 a { $count } caracteres ASCII, sem vírgulas
refusal-group-spelling = o nome de um grupo só aceita caracteres ASCII; para um grupo LDAP, escreva { $name }

refusal-email-too-long = O endereço de e-mail é longo demais.
refusal-email-characters = O endereço de e-mail só pode conter letras sem acento, números e símbolos simples.
refusal-email-at = O endereço de e-mail precisa conter um @.
refusal-email-local-part = A parte do endereço de e-mail antes do @ não é válida.
refusal-email-domain = A parte do endereço de e-mail depois do @ não é válida.
refusal-mail-off = Este site não envia e-mails. Peça um link à administração.
refusal-signup-by-invitation = O cadastro é somente por convite.
refusal-signup-closed = O cadastro está fechado.
refusal-email-verified = Seu endereço de e-mail já foi confirmado.
refusal-link-other-account = Este link é de outra conta. Primeiro saia e entre nessa outra conta.

refusal-app-code-missing = Digite um código do seu app autenticador ou um código de recuperação.
refusal-code-missing = Digite um código.
refusal-password-missing = Digite sua senha.
refusal-factor-missing = Use sua chave de acesso, um código do seu app autenticador ou um código de recuperação.
refusal-factors-full = Uma conta pode ter no máximo { $count } chaves de acesso e apps. Primeiro remova um deles.
refusal-passkey-known = Esta chave de acesso já está registrada.
refusal-passkey-only-way = Esta chave de acesso é seu único método de login. Primeiro adicione outra chave de acesso ou defina uma senha.
refusal-factor-needed = Aqui você precisa de um segundo método para confirmar sua identidade. Primeiro adicione outro e depois remova este.
refusal-app-code-wrong = Este código não confere. Digite o que o app mostra agora.
refusal-recovery-codes-alone = Os códigos de recuperação substituem um celular perdido. Primeiro adicione e confirme um app autenticador ou uma chave de acesso.
refusal-factor-added-already = Este método já foi adicionado. Os códigos de recuperação só são exibidos uma vez: se você não os salvou, gere novos.
refusal-passkey-unusable = Não é possível usar esta chave de acesso: { $reason }.
refusal-passkey-unconfirmed = Esta chave de acesso não foi confirmada.
refusal-code-not-pending = Este código não corresponde ao último método adicionado. Se não foi você quem o adicionou, outra pessoa sabe sua senha: altere-a.
refusal-passkey-not-pending = Esta chave de acesso não está aguardando confirmação. Se você não adicionou nenhuma outra chave de acesso, outra pessoa sabe sua senha: altere a senha.
refusal-second-step-impossible = Primeiro adicione e confirme uma chave de acesso ou um app autenticador.
refusal-second-step-by-app = Primeiro remova seu app autenticador.
refusal-second-step-by-policy = Aqui você precisa de um segundo método para confirmar sua identidade.

## The demo pages.

demo-title = Cerveja artesanal
demo-first-admin = Este servidor ainda não tem admin. Para se tornar admin, abra o link que ele exibiu ao iniciar. Para gerar um novo link, execute { $command }
demo-first-admin-command = sojourn user link you@example.com
demo-mat-title = { $count ->
    [one] { $count } cerveja na comanda
   *[other] { $count } cervejas na comanda
}
demo-mat-ring = CERVEJA ARTESANAL · SESSÃO A SESSÃO · CERVEJA ARTESANAL · SESSÃO A SESSÃO ·
demo-in-glass = No seu copo: { $beer }
demo-no-beer = Nenhuma cerveja nesta sessão ainda.
demo-pour = Servir mais uma
demo-counts = Sua sessão conta todas as cervejas, seja qual for o nó que responda.
demo-your-session = Sua sessão
demo-signed-in = Quem entrou
demo-nobody = Ninguém
demo-beers = Cervejas vistas
demo-beers-unit = nesta sessão
demo-session = Sessão
demo-node = Nó que respondeu
demo-no-session = Nenhuma ainda
demo-no-session-hint = Ver páginas não cria uma sessão. Ela começa com sua primeira cerveja ou quando você entra.
demo-sign-in = Entrar
demo-sign-up = Cadastre-se
demo-to-home = Ir para sua página inicial

## Dates and durations. Times are in UTC; a script shows them in the reader's zone.

time-date = { $day } de { time-month } de { $year }
time-date-and-time = { $day } de { time-month-short } de { $year }, { $hour }:{ $minute } UTC
time-month = { $month ->
    [1] janeiro
    [2] fevereiro
    [3] março
    [4] abril
    [5] maio
    [6] junho
    [7] julho
    [8] agosto
    [9] setembro
    [10] outubro
    [11] novembro
   *[12] dezembro
}
time-month-short = { $month ->
    [1] jan.
    [2] fev.
    [3] mar.
    [4] abr.
    [5] mai.
    [6] jun.
    [7] jul.
    [8] ago.
    [9] set.
    [10] out.
    [11] nov.
   *[12] dez.
}
time-now = agora
time-never = nunca
time-in = em { $duration }
time-two-units = { $larger } e { $smaller }
time-days = { $count ->
    [one] { $count } dia
   *[other] { $count } dias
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

mail-link-lifetime = O link só funciona uma vez e vale por { $lifetime }.
mail-link-address = Se o botão não funcionar, copie este endereço para o navegador:
mail-code-lead = { $for_factor ->
    [true] Ou digite este código na página Segurança da sua conta, no navegador em que você adicionou o método:
   *[false] Ou digite este código na página que o solicitou:
}
mail-code-line = Código: { $code }
mail-code-note = O código vale por dez minutos e só nessa página. Não o informe a ninguém.
mail-help = Ajuda: { $contact }

mail-test-subject = E-mail de teste de { $name }
mail-test-lead = Você pediu este teste. Como ele chegou, { $name } consegue enviar e-mails com as configurações que você informou.
mail-test-button = Abrir { $name }

mail-sign-up-subject = Crie sua conta em { $name }
mail-sign-up-lead = Para criar sua conta em { $name }, abra este link:
mail-sign-up-button = Criar minha conta
mail-sign-up-note = Se você não pediu uma conta, ignore esta mensagem. Nenhuma conta será criada.

mail-address-taken-subject = Você já tem uma conta em { $name }
mail-address-taken-event = Alguém tentou usar este endereço de e-mail para uma conta em { $name }. Já existe uma conta com este endereço, e nada foi alterado.
mail-address-taken-lead = Se foi você, entre aqui:
mail-address-taken-button = Entrar
mail-address-taken-note = Se você esqueceu a senha, pode escolher uma nova nessa página. Se não foi você, ignore esta mensagem.

mail-verify-email-subject = Confirme seu endereço de e-mail em { $name }
mail-verify-email-lead = Para confirmar que este endereço de e-mail é seu, abra este link no navegador em que você tem uma sessão ativa em { $name }:
mail-verify-email-button = Confirmar meu e-mail
mail-verify-email-effect = Se estiver alterando sua conta, isso também confirma que é você.
mail-verify-email-note = Se você não pediu isso, não abra o link. Se você tem uma conta em { $name }, alguém pode estar usando um navegador em que sua sessão está ativa: saia da conta nesse navegador.

mail-recover-subject = Escolha uma nova senha para { $name }
mail-recover-lead = Para escolher uma nova senha para sua conta em { $name }, abra este link:
mail-recover-button = Escolher nova senha
mail-recover-effect = Uma nova senha encerra todas as suas sessões. Ela também remove suas chaves de acesso e seu app autenticador, exceto o método que você usar para confirmá-la. No entanto, alguns apps podem manter sua sessão ativa.
mail-recover-note = Se você não pediu isso, ignore esta mensagem. Sua senha continua a mesma.
mail-recover-at-provider = Sua conta não tem senha, porque você entra com uma conta de outro serviço. Se não puder mais usá-la, fale com o suporte. Entre aqui:
mail-recover-in-directory = Sua senha só pode ser alterada no diretório da sua organização. Altere-a lá ou fale com o suporte. Depois, entre aqui:

mail-no-account-subject = Nenhuma conta em { $name }
mail-no-account-event = Alguém pediu uma nova senha em { $name }, mas nenhuma conta ativa tem este endereço de e-mail.
mail-no-account-lead = Se foi você, talvez tenha se cadastrado com outro endereço. Tente novamente com ele:
mail-no-account-button = Tentar outro e-mail
mail-no-account-note = Se não foi você, ignore esta mensagem.

mail-invite-subject = Seu convite para { $name }
mail-invite-lead = A administração de { $name } convidou você para criar uma conta. Abra este link:
mail-invited-lead = Você tem um convite para { $name }, mas ainda não tem conta. Para criá-la, abra o link do seu convite. Se não o encontrar, peça um novo à administração. Depois, entre aqui:
mail-invite-button = Aceitar o convite
mail-invite-note = Se você não conhece { $name }, ignore esta mensagem.

mail-allow-email-subject = Autorize um novo endereço de e-mail em { $name }
mail-allow-email-event = Alguém que entrou na sua conta em { $name } quer alterar o endereço de e-mail dela.
mail-allow-email-lead = Se for você, abra este link no mesmo navegador:
mail-allow-email-note = Se não for você, outra pessoa sabe sua senha: altere-a imediatamente e não passe este link a ninguém.

mail-change-email-subject = Confirme seu novo endereço de e-mail em { $name }
mail-change-email-lead = Para usar este endereço de e-mail na sua conta em { $name }, abra este link no navegador em que você tem uma sessão ativa:
mail-change-email-button = Confirmar meu novo e-mail
mail-change-email-effect = Até você confirmar, seu endereço antigo continua em uso.
mail-change-email-note = Se você não tem uma conta em { $name }, ignore esta mensagem.

mail-email-changed-subject = Seu endereço de e-mail em { $name } foi alterado
mail-email-changed-event = O endereço de e-mail da sua conta em { $name } foi alterado. Esta mensagem foi enviada para o endereço antigo e para o novo.
mail-email-changed-lead = Se foi você, não é preciso fazer nada. Sua conta está aqui:
mail-email-changed-button = Abrir minha conta
mail-email-changed-note = Se não foi você, outra pessoa tem acesso à sua conta. Fale imediatamente com a administração de { $name }.

mail-new-device-subject = Novo login na sua conta em { $name }
mail-new-device-event = Alguém entrou na sua conta em { $name } usando um novo navegador ou dispositivo.
mail-new-device-lead = Se foi você, não é preciso fazer nada. Se não foi, encerre essa sessão aqui e altere sua senha:
mail-new-device-button = Verificar minhas sessões

mail-new-factor = { $is_passkey ->
    [true] Uma chave de acesso foi adicionada à sua conta em { $name }.
   *[false] Um app autenticador foi adicionado à sua conta em { $name }.
}
mail-new-factor-on-device = { $is_passkey ->
    [true] Uma chave de acesso foi adicionada à sua conta em { $name }, usando { $browser } no { $system }.
   *[false] Um app autenticador foi adicionado à sua conta em { $name }, usando { $browser } no { $system }.
}

mail-factor-added-subject = Novo método de login em { $name }
mail-factor-added-event = Um app autenticador, uma chave de acesso ou uma conta de outro provedor foi adicionada à sua conta em { $name }.
mail-provider-connected = Uma conta externa foi conectada à sua conta em { $name }. Agora ela pode ser usada para entrar.
mail-factor-added-lead = Se não foi você, remova esse método aqui e altere sua senha:
mail-factor-added-button = Verificar minha conta

mail-new-codes-subject = Novos códigos de recuperação para { $name }
mail-new-codes-event = Novos códigos de recuperação foram gerados para sua conta em { $name }. Os anteriores não funcionam mais.

mail-factor-removed-subject = Um método de login em { $name } foi removido
mail-factor-removed-event = Um app autenticador, uma chave de acesso ou uma conta de outro provedor foi removida da sua conta em { $name }, ou a verificação em duas etapas foi desativada.
mail-factor-removed-lead = Se você não fez isso nem pediu à administração que fizesse, altere sua senha aqui:
mail-factor-removed-button = Verificar minha conta

mail-removed-passkeys = Chaves de acesso removidas da sua conta: { $count }
mail-removed-app = Um app autenticador foi removido da sua conta.
mail-removed-codes = Seus códigos de recuperação foram removidos e não funcionam mais.
mail-removed-providers = Contas externas desconectadas da sua conta: { $count }
mail-removed-tokens = Seus tokens, chaves de app e links de visitante foram revogados.
mail-second-step-off = A verificação em duas etapas foi desativada.
mail-second-step-off-subject = A verificação em duas etapas em { $name } foi desativada

mail-confirm-factor-subject = Confirme sua nova chave de acesso ou seu novo app em { $name }
mail-confirm-known-factor-subject = { $is_passkey ->
    [true] Confirme sua nova chave de acesso em { $name }
   *[false] Confirme seu novo app autenticador em { $name }
}
mail-confirm-factor-event = Um app autenticador ou uma chave de acesso foi adicionada à sua conta em { $name }.
mail-confirm-factor-lead = Só depois da sua confirmação esse método vale como segundo fator e é mantido quando sua senha muda:
mail-confirm-factor-button = Confirmar
mail-confirm-factor-note = Se você não adicionou nada, não abra o link. Outra pessoa sabe sua senha: altere-a imediatamente.

mail-password-changed-subject = Sua senha em { $name } foi alterada
mail-password-changed-event = A senha da sua conta em { $name } foi alterada.
mail-password-changed-lead = Se não foi você, escolha uma nova aqui imediatamente:
mail-password-changed-button = Escolher nova senha

mail-recovery-code-used-subject = Um código de recuperação foi usado em { $name }
mail-recovery-code-used-event = Alguém entrou na sua conta em { $name } com um dos seus códigos de recuperação. Cada código só funciona uma vez.
mail-recovery-code-used-lead = Se não foi você, altere sua senha e gere novos códigos aqui:
mail-recovery-code-used-button = Verificar minha conta

mail-approved-subject = Sua conta em { $name } foi aprovada
mail-approved-lead = A administração aprovou sua conta em { $name }. Você já pode usá-la:
mail-approved-button = Continuar

mail-token-added-subject = Novo token para sua conta em { $name }
mail-token-added-event = Um token, uma chave de app ou um link de visitante foi criado para sua conta em { $name }. Com ele, um programa ou visitante tem acesso sem a sua senha.
mail-token-added-lead = Se não foi você, encerre-o aqui e altere sua senha:
mail-token-added-button = Verificar meus tokens

mail-welcome-subject = Seu convite para { $name }
mail-welcome-lead = A administração de { $name } criou uma conta para você. Para escolher sua senha, abra este link:
mail-welcome-button = Escolher minha senha
mail-welcome-note = Se você não conhece { $name }, ignore esta mensagem.

mail-people-wait-subject = Há pessoas aguardando aprovação em { $name }
mail-people-wait-lead = Há pessoas que se cadastraram em { $name } e não podem abrir nenhum app até serem aprovadas. Aprove ou recuse os cadastros aqui:
mail-people-wait-button = Ver quem está aguardando
mail-people-wait-note = Você recebe esta mensagem, no máximo uma vez por dia, porque é admin.

mail-moved-subject = Sua conta em { $name } está pronta
mail-moved-lead = A administração transferiu sua conta para { $name }. Entre com este endereço de e-mail e a senha que você já usava:
mail-moved-button = Entrar
mail-moved-note = Se você esqueceu a senha, pode escolher uma nova nessa página.

## The device flow: people sign in to a command line or a television by typing its code here.

device-flow-title = Entrar em outro dispositivo
device-flow-lead = Digite o código que o programa ou o dispositivo mostra.
device-flow-wrong-code = Este código está incorreto, expirou ou já foi usado. Confira o código ou comece de novo no dispositivo.
device-flow-heading = Entrar em { $app } em outro dispositivo?
device-flow-host = { $app } poderá usar <strong>{ $host }</strong> em seu nome.
device-flow-address = A solicitação vem do endereço IP <strong>{ $address }</strong>.
device-flow-other-address = Seu navegador tem outro endereço IP: { $address }. O dispositivo pode estar em outro lugar.
device-flow-warning = <strong>Só permita se foi você quem acabou de iniciar este login.</strong> Se alguém enviou o código para você, essa pessoa teria acesso em seu nome.
device-flow-outside-network = Não é possível usar { $app } pela rede desse dispositivo.
device-flow-cancel = Cancelar este acesso
device-flow-allowed-title = Você permitiu o login
device-flow-allowed-text = Você pode fechar esta página e voltar para { $app }.
device-flow-denied-title = Você recusou o login
device-flow-denied-text = { $app } não recebe acesso com esta solicitação. Você pode fechar esta página.

## AI agents: programs such as Claude or Cursor that use a service in a person's name.

agent-consent-title = Permitir um agente de IA
agent-consent-heading = Permitir que um agente de IA use { $service }?
agent-consent-lead = O agente agirá em seu nome nesse serviço. Você entrou como <strong>{ $email }</strong>.
agent-consent-service = Serviço
agent-consent-service-hint = Isso inclui os endereços abaixo deste.
agent-consent-destination = O acesso vai para
agent-on-device = Um programa neste dispositivo
agent-consent-name = O agente diz se chamar
agent-consent-name-hint = Ninguém verificou este nome.
agent-unnamed = Agente sem nome
agent-consent-device-warning = Qualquer programa neste dispositivo pode usar este nome. Só permita se você acabou de pedir a um agente que se conectasse.
agent-consent-host-warning = Só permita se você acabou de pedir a um agente em { $host } que se conectasse.
agent-consent-duration = O agente mantém o acesso depois que você sai. Você pode revogá-lo a qualquer momento em <apps>Apps conectados</apps>.

agent-refused-title = Este agente não pode se conectar
agent-refused-request = O agente que trouxe você até aqui fez uma solicitação que não pode ser aceita. Tente conectar novamente ou avise a administração.
agent-refused-callback = O agente quer que o acesso seja enviado para { $callback }, o que não é permitido aqui. Se você confia neste agente, peça à administração que permita isso.
agent-refused-max-age = { $service } pede regularmente que as pessoas confirmem sua identidade. Um agente não consegue fazer isso, portanto não pode usar este serviço.

agent-list-title = Agentes de IA
agent-list-hint = Cada um destes agentes pode usar um serviço em seu nome, mesmo depois que você sai. Os próprios agentes escolheram seus nomes.
agent-list-service = Pode usar { $service }
agent-list-allowed-host = Permitido em { $date } para { $host }
agent-list-allowed-device = Permitido em { $date } para um programa no seu dispositivo
agent-revoke = Revogar
agent-revoke-label = Revogar o acesso de { $name } a { $service }
agent-revoked = O agente não tem mais acesso.

## Choosing a language.

language-label = Idioma
language-switch = Alterar idioma: { $language }
language-hint = As páginas e os e-mails usam este idioma. Os apps em que você entra também podem usá-lo.
language-automatic = Igual ao do navegador
language-save = Salvar idioma
language-saved = Seu idioma foi salvo.
language-unknown = Este idioma não está disponível aqui.
language-scope = Seu idioma
passkey-unnamed = Chave de acesso
