### Simplified Chinese. Machine-translated from en.ftl; no native speaker has reviewed it.
### To correct a text, edit it here and open a pull request, or replace it in your own cluster: docs/users/branding.md#replace-a-text.
### Address: “您”. Terms: 登录, 退出登录, 账号, 通行密钥 (passkey), 两步验证, 身份验证器应用, 恢复码, 验证码, 令牌, 应用密钥 (key), 访客链接, 会话, 终止 (end), 批准, 管理员.

## What several pages share: the frame, fields and buttons.

common-password-hint = 至少 { $count } 个字符。长度最重要：请用几个只有您才会搭配在一起的词。
common-or = { $first } 或 { $second }

common-skip = 跳到主要内容
common-menu-of = { $name } 的菜单
common-menu-main = 主菜单
common-menu-home = 首页
common-menu-apps = 应用
common-menu-account = 账号
common-menu-admin = 管理
common-menu-sign-out = 退出登录
common-privacy = 隐私
common-terms = 条款
common-maker = Sojourn
common-get-help = 获取帮助
common-optional = 选填
common-show-password = 显示密码
common-first-name = 名字
common-last-name = 姓氏
common-username = 用户名
common-username-hint = 会显示在各项服务中，也可用于登录。最多 20 个字符，可用字母、数字、点、- 和 _。
common-code = 验证码
common-continue-with = 使用 { $provider } 继续
common-copied = 已复制
common-copy = 复制
common-copy-all = 全部复制
common-no-passkey = { $create ->
    [true] 未添加通行密钥。请重试或改用其他方式。
   *[false] 未使用通行密钥。请重试或改用其他方式。
}
common-action = 操作
common-session = 会话
common-session-expires = 距过期还有
common-session-seconds = { $count ->
   *[other] 秒
}
common-session-time-left = 剩余时间
common-session-ends = { $fixed ->
    [true] 即使您继续使用，会话也将在 { $duration }后终止。
   *[false] 如果您不使用，会话将在 { $duration }后终止。
}
common-device = { $system } 上的 { $browser }
common-device-unknown = 未知浏览器
common-session-times = 登录于 { $begun }。会话将于 { $ends }过期。
common-session-end = 终止 { $device }（{ $address }）的会话
common-end = 终止

## Signing in and out.

signin-title = 登录
signin-to-service = 以继续前往 <strong>{ $service }</strong>
signin-email = 邮箱地址
signin-email-or-username = 邮箱地址或用户名
signin-password = 密码
signin-remember = 在此设备上保持登录
signin-with-passkey = 使用通行密钥登录
signin-forgot = 无法登录？
signin-ask-admin = 无法登录？管理员可以为您提供设置新密码的链接。
signin-new-here = 还没有账号？<signup>注册</signup>
signin-back = 返回登录
signin-no-match = { $has_usernames ->
    [true] 用户名与密码不匹配。请检查这两项，或设置新密码。
   *[false] 邮箱与密码不匹配。请检查这两项，或设置新密码。
}
signin-passkey-refused = 此通行密钥未通过验证，可能已从您的账号中移除。请重试或使用密码登录。
signin-directory-down = 目前无法连接到您所在组织的目录。如果您的账号来自该目录，请稍后重试。
signin-directory-password-expired = 此密码已过期或为临时密码。请在您所在组织的目录中更改，或联系技术支持，然后使用新密码登录。
signin-directory-restricted = 您所在的组织仅允许在特定时间或特定计算机上登录。请联系技术支持。
signin-passkey-unconfirmed = 此通行密钥尚未确认。请先用其他方式登录，再打开相关邮件中的链接。
signin-provider-unproved = { $provider } 未确认您的邮箱地址。
signin-connect-provider = { $can_sign_up ->
    [true] 请先在此登录一次或注册，以关联您的 { $provider } 账号 { $account }。
   *[false] 请先在此登录一次，以关联您的 { $provider } 账号 { $account }。
}
signin-notice-password-set = 密码已设置，请用它登录。
signin-notice-second-step = 密码已设置。请用它登录，然后使用通行密钥、身份验证器应用或恢复码。
signin-notice-account-created = 账号已创建，现在可以登录了。
signin-notice-expired = 登录超时，请重新开始。
signin-notice-link-shortened = 您的链接过长，无法保留。请在登录后重新打开该链接。
signin-for-link = 请登录，以继续使用邮件中的链接。
signin-for-new-email = 要确认新的邮箱地址，请使用原来的地址登录。新地址在确认后才能使用。
signin-cookies-blocked = 您的浏览器没有保存 Cookie，因此未能登录。请允许本网站使用 Cookie，通过 { $url } 打开网站，然后重新登录。
signin-cookie-domain-refused = 您的浏览器拒绝了 { $domain } 的 Cookie，因此未能登录。请前往 { $url } 登录。如果您已在该地址，请告知网站运营者：浏览器不接受其 sessions.domain 设置。

signout-title = 退出登录
signout-question = 要退出登录吗？
signout-asked-by = { $app } 请求让您退出登录。
signout-as = 您已使用 { $email } 登录。退出登录后，您在共用此会话的服务中的会话也会终止。
signout-guest = 这会终止此浏览器的会话。
signout-stay = 保持登录
signout-cancel = 取消

## Signing up, forgotten passwords, and the pages that links in mails open.

signup-title = 注册
signup-have-account = 已有账号？<signin>登录</signin>
signup-needs-approval = 您的新账号须经管理员批准后才能使用。
signup-enter-address = 请输入邮箱地址。我们会向您发送一封用于创建账号的邮件。
signup-closed-title = 注册已关闭
signup-closed-why = 这里只有管理员才能创建账号。如需账号，请联系管理员。
signup-closed-home = 前往首页
signup-create-title = 创建您的账号
signup-invited-title = 您已受邀加入 { $name }
signup-link-sent = 如需继续，请打开我们发送到此地址的链接。
signup-for = 账号：<strong>{ $email }</strong>
signup-create = 创建账号
signup-with-passkey = 使用通行密钥代替密码
signup-first-name-missing = 请填写所有字段。

waiting-title = 等待批准
waiting-for-service = 您的账号 { $email } 已创建。须经 { $name } 的管理员批准后，您才能打开 { $service }。
waiting-for-apps = 您的账号 { $email } 已创建。须经 { $name } 的管理员批准后，您才能打开应用。
waiting-mail = 批准后，您会收到一封邮件。
waiting-support = 如需咨询：<support>{ $label }</support>
waiting-check = 再次检查
waiting-account = 您的账号

enter-title = 还差一步
enter-needs-factor = 此页面需要通行密钥或身份验证器应用中的验证码。
enter-needs-factor-for = { $service } 的此页面需要通行密钥或身份验证器应用中的验证码。
enter-add-factor = 您的账号 { $email } 尚未添加其中任何一种方式。请先添加一种，然后继续。
enter-unconfirmed = 您已添加一种方式，但尚未确认。请打开我们发送到 { $email } 的邮件中的链接。
enter-bad-link = 此链接中 { $name } 的值无效。请重新打开您要访问的页面。
enter-to-security = 查看您的登录方式

ask-verify-title = 确认您的邮箱地址
ask-verify-why = 我们会向您发送一封邮件，以证实该地址属于您。
ask-recover-why = 忘记密码了？我们会向您发送一封用于设置新密码的邮件。
ask-recover-no-mail = 即使您丢失了通行密钥或手机，管理员也可以为您提供设置新密码的链接。
ask-no-mail = 管理员可以为您完成此操作。
ask-send = 发送邮件

code-title = 请查收邮件
code-sent = { $purpose ->
    [sign_up] 我们已向 <strong>{ $email }</strong> 发送邮件，用于创建您的账号。
    [recover] 我们已向 <strong>{ $email }</strong> 发送邮件，用于设置新密码。
    [change_email] 我们已向 <strong>{ $email }</strong> 发送邮件，用于将其设为您的邮箱地址。
    [confirm_factor] 我们已向 <strong>{ $email }</strong> 发送邮件，用于确认您的新通行密钥或应用。
   *[verify_email] 我们已向 <strong>{ $email }</strong> 发送邮件，用于确认是您本人。
}
code-sent-by-username = 如果存在用户名为 <strong>{ $name }</strong> 的账号，我们已向其邮箱发送用于设置新密码的邮件。
code-label = 邮件中的验证码
code-instead-of-link = 或输入邮件中的验证码
code-hint = { $digits } 位数字。如果邮件中没有验证码，请打开其中的链接。
code-continue = 继续
code-open-link = 请打开邮件中的链接以继续。
code-delay = 邮件可能需要几分钟才能送达。也请查看垃圾邮件文件夹。
code-send-again = 重新发送
code-wrong-address = 地址有误？<again>重新输入</again>
code-wrong-username = 用户名有误？<again>重新输入</again>
code-not-now = 以后再说
code-malformed = 请输入邮件中的 { $digits } 位数字。
code-wrong = 验证码错误。请使用最新邮件中的验证码，或打开其中的链接。
code-expired = 此验证码已失效：验证码仅在十分钟内有效，且只能在请求它的浏览器中使用。请打开邮件中的链接，或重新获取。
code-used-up = 此验证码的尝试次数过多。请打开邮件中的链接，或重新获取。
code-links-only = 验证码输错次数过多。请改为打开邮件中的链接。
code-unknown = 此浏览器没有在等待验证码。如果您请求过邮件，请打开其中的链接。
code-done-title = 此步骤已完成
code-done = 发送到 <strong>{ $email }</strong> 的邮件中的链接或验证码已被使用。
code-done-sign-in = 如需在此浏览器中继续，请登录。

link-confirm-title = { $purpose ->
    [change_email] 更改您的邮箱地址
   *[verify_email] 确认您的邮箱地址
}
link-confirm-why = { $purpose ->
    [change_email] 今后，您将使用此地址登录。
   *[verify_email] 此地址属于您。如果您正在修改账号设置，这也会确认是您本人。如果您没有请求这封邮件，请离开此页面：可能有其他人使用过此浏览器。
}
link-confirm-button = { $purpose ->
    [change_email] 更改地址
   *[verify_email] 确认地址
}
link-invalid-title = 此链接无效
link-invalid-factor = 此链接已被使用，或者它要确认的通行密钥或应用已被移除或替换。
link-invalid-factor-next = 您可以在“安全”页面查看现有的方式。
link-invalid-security = 打开“安全”页面
link-invalid-why = 此链接已被使用或已过期，也可能已被更新的链接取代。
link-invalid-ask-again = 请获取新链接。如果您之前用过此链接，请直接登录。
link-invalid-next = 如果您已有账号，请登录：也许所有步骤都已完成。如需新链接，请重复获取此链接时的步骤，或联系邀请您的人。
link-invalid-new = 获取新链接
link-other-title = 此链接属于其他账号
link-other-as = 您已使用 <strong>{ $email }</strong> 登录。
link-other-next = 请退出登录，然后登录此链接所属的账号。链接仍然有效。

link-password-title = 设置密码
link-password-effect = { $has_second_factor ->
    [true] 此链接只能使用一次。它会终止此账号的所有其他会话和所有令牌。之后请用新密码登录，并使用通行密钥、身份验证器应用或恢复码。
   *[false] 此链接只能使用一次。它会终止此账号的所有其他会话和所有令牌。之后您将在此自动登录。
}
link-password-button = 设置密码
link-admin-title = 创建首位管理员
link-admin-why = 目前还没有管理员。此账号将成为首位管理员。
link-admin-has-account = 如果您已注册，请输入您账号的邮箱地址和密码。
link-admin-once = 此链接只能使用一次，且仅在没有管理员时有效。
link-admin-own-password = 您账号的密码
link-admin-become = 成为管理员
link-admin-create = 创建管理员账号
link-admin-other-password = 此地址已有账号，但密码不同。

recover-title = 设置新密码
recover-first-title = 设置您的密码
recover-welcome = 欢迎使用 { $name }
recover-first-for = 为 <strong>{ $email }</strong> 设置密码
recover-effect = { $keeps_factor ->
    [true] 这会终止所有其他会话，并移除访问令牌、通行密钥和身份验证器应用（您在此使用的那一个除外）。之后您可以重新添加。不过，某些应用可能仍会保持您的登录状态。
   *[false] 这会终止所有其他会话，并移除访问令牌、通行密钥和身份验证器应用。之后您可以重新添加。不过，某些应用可能仍会保持您的登录状态。
}
recover-codes-kept = 只要不在此处使用恢复码，您的恢复码就仍然有效。如果使用，您的所有通行密钥、身份验证器应用和其余恢复码都会被移除，两步验证也会关闭。
recover-codes-removed = 您的恢复码也会被移除。
recover-new-password = 新密码
recover-code = 验证码
recover-code-hint = 身份验证器应用中的验证码，或您的任一恢复码。
recover-button = 设置密码
recover-with-passkey = 使用通行密钥设置密码
recover-use-code = 改用验证码
recover-use-passkey = 使用通行密钥代替验证码
recover-lost-all = 设备和恢复码都丢失了？管理员可以重置两步验证。

## The second step of a sign-in, and confirming that it is you.

passkey-use = 使用通行密钥
passkey-needs-script = 通行密钥需要 JavaScript，但此浏览器已将其关闭。
passkey-known = 此设备上已有您的通行密钥。
factor-not-now = 以后再说

second-step-service = 以继续前往 <strong>{ $service }</strong>
second-step-app-code = 身份验证器应用中的验证码
second-step-recovery-code = 恢复码
second-step-recovery-hint = 您在设置两步验证时保存过这些恢复码。每个只能使用一次。
second-step-passkey = 此账号有通行密钥。您的设备会要求验证指纹、面容或设备 PIN 码。
second-step-use-app = 改用身份验证器应用
second-step-no-codes = 恢复码用完了？管理员可以重置两步验证。
second-step-lost = 设备丢失了？<recovery>使用恢复码</recovery>
second-step-lost-without-codes = 设备丢失了？管理员可以重置两步验证。
second-step-wrong-passkey = 此通行密钥未通过验证。请重试或改用其他方式。
second-step-wrong-app-code = 此验证码错误或已被使用。应用每 30 秒会显示一个新验证码。
second-step-wrong-recovery-code = 此恢复码错误或已被使用。每个恢复码只能使用一次。

confirm-title = 请确认是您本人
confirm-to-continue = 请确认是您本人，以便继续
confirm-to-continue-to = 请确认是您本人，以继续前往 { $service }
confirm-to-change-email = 请确认是您本人，以更改邮箱地址
confirm-to-set-password = 请确认是您本人，以设置新密码
confirm-to-delete-account = 请确认是您本人，以删除您的账号
confirm-to-add-app = 请确认是您本人，以添加身份验证器应用
confirm-to-add-passkey = 请确认是您本人，以添加通行密钥
confirm-to-remove-app = 请确认是您本人，以移除身份验证器应用
confirm-to-remove-passkey = 请确认是您本人，以移除通行密钥“{ $name }”
confirm-to-remove-lost = 请确认是您本人，以移除丢失的验证方式
confirm-to-make-codes = 请确认是您本人，以生成新的恢复码
confirm-to-choose-second-step = { $demanded ->
    [true] 请确认是您本人，以开启两步验证
   *[false] 请确认是您本人，以关闭两步验证
}
confirm-to-connect = 请确认是您本人，以关联第三方账号
confirm-to-disconnect = 请确认是您本人，以解除与您的 { $provider } 账号的关联
confirm-to-make-token = 请确认是您本人，以创建令牌
confirm-to-make-key = 请确认是您本人，以创建应用密钥
confirm-to-make-guest-link = 请确认是您本人，以创建访客链接
confirm-to-end-key = 请确认是您本人，以终止应用密钥“{ $name }”
confirm-to-end-guest-link = 请确认是您本人，以终止访客链接“{ $name }”
confirm-to-end-token = 请确认是您本人，以终止令牌“{ $name }”
confirm-to-invite = 请确认是您本人，以邀请他人
confirm-to-withdraw = 请确认是您本人，以撤回邀请
confirm-to-change-group = 请确认是您本人，以更改群组
confirm-to-change-app = 请确认是您本人，以更改应用
confirm-to-change-access = 请确认是您本人，以更改访问规则
confirm-to-change-settings = 请确认是您本人，以更改设置
confirm-to-approve = 请确认是您本人，以批准 { $email }
confirm-to-disable = 请确认是您本人，以停用 { $email }
confirm-to-enable = 请确认是您本人，以启用 { $email }
confirm-to-make-admin = 请确认是您本人，以将 { $email } 设为管理员
confirm-to-remove-admin = 请确认是您本人，以取消 { $email } 的管理员角色
confirm-to-reset-factors = 请确认是您本人，以移除 { $email } 的通行密钥、身份验证器应用和恢复码
confirm-to-sign-out-user = 请确认是您本人，以让 { $email } 退出登录
confirm-to-recover-user = 请确认是您本人，以允许 { $email } 设置新密码
confirm-to-delete-user = 请确认是您本人，以删除 { $email }
confirm-to-set-groups = 请确认是您本人，以更改 { $email } 所属的群组
confirm-to-change-user = 请确认是您本人，以修改 { $email } 的账号信息
confirm-why = 这可以在他人使用您的浏览器时保护 { $email }。
confirm-code = 身份验证器应用中的验证码，或恢复码
confirm-password = 密码
confirm-continue = 继续
confirm-with-provider = 使用 { $provider } 继续
confirm-by-mail = 也可以通过发送到 { $email } 的邮件中的链接确认。
confirm-send-mail = 发送邮件
confirm-use-code = 使用验证码确认
confirm-mailed = 我们已向 { $email } 发送邮件。请在此浏览器中打开其中的链接，然后回到这里继续。
confirm-no-password = 此账号还没有密码。请通过管理员提供的链接设置密码，再用该密码确认。
confirm-no-password-command = 在服务器上运行此命令可输出链接：<code>{ $command }</code>
confirm-wrong-password = 这不是您的密码。
confirm-wrong-code = 此验证码错误或已被使用。
confirm-wrong-passkey = 此通行密钥未通过验证。

confirm-factor-title = { $step ->
    [true] 开启两步验证
   *[false] 确认您的通行密钥
}
confirm-factor-explained = { $step ->
    [true] 今后登录时，还需要使用您刚添加的通行密钥或应用。如果您没有添加过，说明其他人知道您的密码：请离开此页面并更改密码。
   *[false] 确认后，它将算作两个验证因素，并在您更改密码后保留。如果您没有添加过，说明其他人知道您的密码：请离开此页面并更改密码。
}
confirm-factor-code = 新应用中的验证码，或新的恢复码
confirm-factor-code-hint = 每个验证码只能使用一次。如果应用仍显示您之前输入的验证码，请等待下一个。
confirm-factor-submit = 确认
confirm-factor-with-passkey = 使用新通行密钥确认

## Passwords, passkeys, authenticator apps and recovery codes of an account.

offer-title = 下次登录更快捷
offer-explained = 有了通行密钥，您用指纹、面容或此设备的 PIN 码即可登录。您的密码仍然可用。
offer-accept = 创建通行密钥
offer-effects = 请只在您自己的设备上创建。创建后，您会在其他设备上退出登录一次。
offer-confirm = 之后请打开我们通过邮件发给您的链接。在此之前，通行密钥处于未确认状态，设置新密码会将其移除。
offer-decline = 不用了，继续
offer-decline-to = 不用了，继续前往 { $service }

lost-title = 您的设备丢失了吗？
lost-codes-left = { $count ->
    [0] 您已使用最后一个恢复码登录。
   *[other] 您已使用恢复码登录，还剩 { $count } 个恢复码。
}
lost-choose = 请选择丢失的验证方式，以免被他人使用。
lost-device = { $kind ->
    [passkey] 通行密钥 <strong>{ $name }</strong>，添加于 { $added }
   *[totp] <strong>身份验证器应用</strong>，添加于 { $added }
}
lost-replace = 替换为新的通行密钥
lost-remove = 仅移除
lost-remove-hint = { $required ->
    [true] 必须保留一个通行密钥或应用。您也可以<app>设置新的身份验证器应用</app>。
   *[false] 如果仅移除最后一个通行密钥或应用，两步验证将会关闭。您也可以<app>设置新的身份验证器应用</app>。
}
lost-nothing-chosen = 请先选择丢失的验证方式。
lost-nothing = 没有丢失，继续
lost-nothing-to = 没有丢失，继续前往 { $service }

security-title = 安全
security-continue-to = 继续前往 { $service }
security-did-password = 密码已更改，您的其他会话已终止。
security-did-disconnected = 密码已更改，您的其他会话已终止。您的第三方账号已解除关联：如果您用它们登录，请重新关联。来自这些账号的群组会在您下次用它们登录时恢复。
security-did-added = 今后您可以用它登录。您的其他会话已终止。
security-did-removed = 已移除，您的其他会话已终止。
security-did-chosen = 您的选择已保存，其他会话已终止。
security-did-mail = 我们已向您发送邮件。请打开其中的链接以完成操作。
security-did-confirmed = 已确认，即刻生效。
security-did-confirm-nothing = 没有需要确认的内容：您添加的验证方式已被移除。
security-did-shown = 这些恢复码已显示过一次。如果您没有保存，请生成新的恢复码。
security-did-proved = 谢谢。现在请输入新密码。
security-did-recovered = 密码已设置。您的通行密钥、身份验证器应用和恢复码已被移除，因此两步验证已关闭。请重新添加通行密钥或应用。
security-did-expired = 操作超时，请重新开始。
security-factor-required = { $name } 要求使用第二种方式确认您的身份。请添加通行密钥或身份验证器应用以继续。
security-mail-title = 还差一步
security-mail-passkey = 您的新通行密钥已可用于登录。如需在密码更改后保留它，并将其用于两步验证，请打开发送到 { $email } 的邮件中的链接。
security-mail-second-step = 请打开我们发送到 { $email } 的邮件中的链接。此后您添加的验证方式即生效，仅凭密码将无法再登录。
security-mail-again = 重新发送邮件
security-mail-missing = 如果没有收到邮件，请向管理员索取设置新密码的链接。您紧接着添加的验证方式会立即生效。
security-next-title = 下次登录
security-next-plain = { $password ->
    [true] 只需密码即可。
   *[false] 您没有密码，也没有通行密钥。请添加其中一种，确保随时都能在此登录。
}
security-next-passkey = { $password ->
    [true] 使用通行密钥或密码，任选其一即可。
   *[false] 使用通行密钥。您的其他登录方式不需要它也能使用。
}
security-next-demanded-passkey = { $app ->
    [true] 只需通行密钥即可。如果使用密码，之后还需要通行密钥或应用中的验证码。
   *[false] 只需通行密钥即可。仅凭密码则不够：在没有通行密钥的设备上，还需要恢复码。
}
security-next-demanded-app = 输入密码后，还需要身份验证器应用中的验证码。
security-step-on = 两步验证已开启
security-step-off = 两步验证已关闭
security-step-explained = 开启两步验证后，他人即使知道您的密码也无法登录。届时您在每台设备上都需要通行密钥或恢复码。
security-step-demand = 开启两步验证
security-step-end = 关闭两步验证
security-step-end-question = 此后，您和任何知道您密码的人仅凭密码即可登录。您的所有其他会话都将终止。
security-step-end-yes = 确定关闭
security-step-by-policy = { $name } 要求使用两步验证。
security-step-impossible = 如需使用两步验证，请添加并确认通行密钥或身份验证器应用。
security-added = 添加于 { $added }
security-added-used = 添加于 { $added }，上次使用：{ $used }
security-unconfirmed = 未确认
security-remove = 移除
security-remove-yes = 确定移除
security-passkeys-title = 通行密钥
security-passkeys-explained = 使用指纹、面容或设备 PIN 码登录。通行密钥可代替密码和验证码。它无法被猜出，仿冒网页也无法窃取。
security-passkey-add = 添加通行密钥
security-passkey-required = 您在这里需要用到它。如需移除，请先添加其他通行密钥或应用。
security-passkey-remove-question = 您将无法再使用此通行密钥登录。您的所有其他会话都将终止。
security-app-title = 身份验证器应用
security-app-explained = 手机上的应用每 30 秒显示一个新验证码。您需要在输入密码后输入它。
security-app-add = 添加身份验证器应用
security-app-move = 换用其他应用
security-app-required = 您在这里需要用到它。如需移除，请先添加通行密钥。
security-app-remove-question = 您将无法再使用此应用的验证码登录。您的所有其他会话都将终止。
security-codes-title = 恢复码
security-codes-explained = 如果设备丢失，每个恢复码都可以在两步验证中代替设备一次。
security-codes-few = 您的恢复码所剩不多。请提前生成新的恢复码，以备不时之需。
security-codes-none = 您没有恢复码。请提前生成，以备不时之需。
security-codes-left = 剩余 { $count } 个恢复码，生成于 { $made }
security-codes-new = 生成新恢复码
security-codes-new-question = 您现有的恢复码将失效。
security-codes-new-yes = 确定生成新恢复码
security-providers-title = 第三方账号
security-providers-explained = 使用您已有的账号登录。
security-connected = 关联于 { $connected }
security-connected-used = 关联于 { $connected }，上次使用：{ $used }
security-provider-connect = 关联 { $provider }
security-provider-remove-question = { $waiting ->
    [true] 您将无法再使用此 { $provider } 账号登录。您的所有其他会话都将终止，仍在等待邮件确认的验证方式也将被移除。
   *[false] 您将无法再使用此 { $provider } 账号登录。您的所有其他会话都将终止。
}
security-password-title = 密码
security-password-explained = { $password ->
    [true] 设置新密码会终止您的所有其他会话。
   *[false] 您目前不使用密码登录。如果设置密码，您的所有其他会话都将终止。
}
security-password-disconnects = 这也会解除与第三方账号的关联。之后您可以重新关联。来自这些账号的群组会在您下次用它们登录时恢复。
security-password-removes = 这也会移除仍在等待邮件确认的验证方式。
security-password-keeps = 您的其他通行密钥会保留：请移除所有您不认识的通行密钥。
security-password-current = 当前密码
security-password-in-directory = 您的密码即您所在组织目录中的密码。请在该目录中更改。
security-password-new = 新密码
security-password-change = 更改密码
security-password-set = 设置密码
security-password-end-tokens = { $count ->
   *[other] 同时终止我的令牌、应用密钥和访客链接（共 { $count } 个）：使用者将失去访问权限
}
security-wrong-password = 这不是您当前的密码。

new-passkey-explained = 您的设备会要求验证指纹、面容或设备 PIN 码。这些信息都不会离开设备。
new-passkey-next-time = { $compulsory ->
    [true] 下次您将使用通行密钥登录。仅凭密码无法登录。
   *[false] 下次您将使用通行密钥登录。在其他设备上，登录方式不变。
}
new-passkey-name = 名称
new-passkey-name-hint = 用于区分您的通行密钥，例如：手机
new-passkey-submit = 创建通行密钥
new-passkey-unsupported = 如果没有显示按钮，说明此浏览器不支持通行密钥。<app>改为添加身份验证器应用</app>

new-app-next-time = 此后，输入密码后还需要该应用中的验证码。
new-app-replaces = 它将替换您现有的应用。原应用的验证码将失效。
new-app-scan = 请使用身份验证器应用扫描此二维码。许多密码管理器也具备此功能。
new-app-qr = 供身份验证器应用扫描的二维码
new-app-here = 应用就在此设备上？<open>在此打开</open>，或输入此密钥：
new-app-wait = 请等待应用显示下一个验证码。如果应用没有显示本网站的验证码，请<again>重新开始</again>。
new-app-code = 应用当前显示的验证码
new-app-submit = 添加应用

recovery-codes-title = 您的恢复码
recovery-codes-explained = 恢复码可在两步验证中代替丢失的设备。每个只能使用一次。<strong>恢复码仅显示这一次。</strong>
recovery-codes-owner = { $name }，{ $email }
recovery-codes-save = 请将它们保存到密码管理器中，或打印此页面。
recovery-codes-wait = 还差一步：请打开我们发送到 { $email } 的邮件中的链接。
recovery-codes-saved = 我已保存

## The other pages of one's own account.

account-title = 您的账号

account-tab-profile = 个人资料
account-tab-security = 安全
account-tab-sessions = 会话
account-tab-apps = 应用
account-tab-tokens = 令牌

account-home-welcome-name = 欢迎，{ $name }
account-home-welcome = 欢迎
account-home-lead = 您已在共用此会话的所有服务器上登录。
account-home-waits = 您的账号正在等待批准。管理员批准后，您就可以打开通过这里登录的服务。
account-home-name = 姓名
account-home-email = 邮箱
account-home-to-demo = 前往演示

account-profile-waits = 您的账号正在等待批准。您可以使用此页面。管理员批准您的账号后，您就可以打开通过这里登录的服务。
account-profile-name = 姓名
account-profile-unsaved = 由于您刚才需要重新登录，姓名尚未保存。请检查后保存。
account-profile-save-names = 保存姓名
account-profile-details = 详细信息
account-profile-username-hint = 可用于登录。
account-profile-fixed = 管理员可以更改此项。
account-profile-in-directory = 您的姓名和电子邮件地址来自您所在组织的目录。请在该目录中更改。
account-profile-save-details = 保存详细信息

account-email = 邮箱地址
account-email-confirmed = 已确认
account-email-unconfirmed = 未确认
account-email-confirm = 此地址尚未确认，因此各项服务看不到它。<send>发送确认邮件</send>
account-email-admin-confirms = 管理员确认该地址属于您之后，各项服务才能看到它。
account-email-hint = { $mail ->
    [true] 您使用此地址登录。更换地址时，我们会通过邮件向您发送确认链接。
   *[false] 您使用此地址登录。
}
account-email-change = 更改地址

account-data = 您的数据
account-data-hint = 您于 { $date } 加入。该文件包含您的账号数据，但不包含您的活动日志。各项服务另行保存各自的数据。
account-data-download = 下载您的数据

account-delete = 删除账号
account-delete-question = 这会删除您的账号，并终止您的所有会话和令牌。此操作无法撤销。
account-delete-which = 您要删除的账号是 { $email }。
account-delete-yes = 确定删除我的账号

account-deleted = 您的账号已删除
account-deleted-lead = 您已在所有地方退出登录。不过，某些应用可能仍会保持您的登录状态。您用过的服务可能保存有各自的数据：请联系它们删除。
account-deleted-to-start = 前往首页

account-connect-title = 关联账号
account-connect-question = 要关联您的 { $provider } 账号吗？
account-connect-effect = 今后，您可以用它登录 { $email }。您的其他会话将终止。请仅在此 { $provider } 账号属于您本人时继续。
account-connect = 关联
account-connect-not-now = 以后再说

account-sessions = 您已登录的地方
account-sessions-hint = 请终止所有您不认识的会话，然后<change>更改密码</change>。
account-sessions-short-for-roles = 拥有角色的账号（如此账号）在这里始终获得短时会话，即使选择了“在此设备上保持登录”。
account-sessions-current = 当前会话
account-sessions-end-others = 终止所有其他会话
account-sessions-end-question = 除这里之外，您将在所有地方退出登录。不过，某些应用可能仍会保持您的登录状态。
account-sessions-end-yes = 确定终止

account-apps-title = 已关联的应用
account-apps = 知道您身份的应用
account-apps-none = 没有已关联的应用
account-apps-hint = 您曾使用此账号登录这些应用。终止某个应用的访问权限后，它可能仍会让您保持登录，直到它自己的会话终止。您可以随时重新登录该应用。
account-apps-current = 当前会话
account-apps-since = { $offline ->
    [true] 自 { $date } 起，您退出登录后也可访问
   *[false] 自 { $date } 起
}
account-apps-receives = 可获取
account-apps-end = 终止 { $app } 的访问权限
account-apps-none-hint = 您使用此账号登录的应用会显示在这里。

account-tokens = 您的令牌
account-tokens-none = 暂无令牌
account-tokens-new = { $kind ->
    [key] 您的新应用密钥
    [guest_link] 您的新访客链接
   *[token] 您的新令牌
}
account-tokens-copy = 请立即复制：它只显示一次。
account-tokens-hint = 令牌可让程序无需您的密码即可代表您操作。令牌在过期或被您终止之前一直有效。更改密码时，您可以选择是否同时终止令牌。通过链接重置密码则会终止令牌。
account-tokens-until = 用于 { $scopes }，有效期至 { $date }
account-tokens-endless = 用于 { $scopes }，永不过期
account-tokens-used = 创建于 { $created }，上次使用：{ $used }
account-tokens-unused = 创建于 { $created }，从未使用
account-tokens-end = { $kind ->
    [key] 终止应用密钥 { $name }
    [guest_link] 终止访客链接 { $name }
   *[token] 终止令牌 { $name }
}
account-tokens-create-title = 创建令牌
account-tokens-name = 名称
account-tokens-valid-for = 有效期
account-tokens-year = 1 年
account-tokens-never = 直到我终止
account-tokens-scopes = 允许它做什么？
account-tokens-scope-profile = 查看您的身份
account-tokens-scope-sessions = 列出和终止您的会话
account-tokens-scope-admin = 以管理员身份操作
account-tokens-scope-settings = 更改设置、群组和应用
account-tokens-scope-people = 在您的角色允许的范围内管理用户账号
account-tokens-scope-read-settings = 读取设置、群组和应用
account-tokens-scope-activity = 读取审计日志
account-tokens-create = 创建令牌

account-keys = 应用密钥
account-keys-hint = 应用密钥适用于无法显示登录页面的手机应用或程序。它只能为您打开一个应用，不能用于其他任何地方。
account-keys-how = 如果程序要求输入用户名和密码，用户名可任意填写，密码请填此密钥。如果程序允许添加请求头，请将其命名为 Sojourn-Token，并以此密钥作为值。
account-keys-create-title = 创建应用密钥
account-keys-only = 应用的地址
account-keys-only-hint = 例如 photos.example.com；或填 files.example.com/dav，仅限该部分。
account-keys-name-hint = 使用它的地方，例如“我的手机”。
account-keys-create = 创建应用密钥

account-guest-links = 访客链接
account-guest-links-hint = 访客链接可让没有账号的人查看您能打开的某个页面。您终止链接后，他们会立即失去访问权限。
account-guest-links-how = 请只发送给可以查看该页面的人：任何获得此链接的人都能使用它。
account-guest-links-left = { $count ->
    [0] 使用次数已用完。已打开链接的访客仍可访问。
   *[other] 剩余 { $count } 次，共 { $all } 次
}
account-guest-links-create-title = 创建访客链接
account-guest-links-url = 页面的地址
account-guest-links-url-hint = 请从浏览器中复制。访客也能打开该地址下的所有内容，例如 /2026 下的 /2026/may。? 或 # 之后的内容不会限制其访问范围。
account-guest-links-also = 应用的其他部分
account-guest-links-also-hint = 如果页面需要其他位置的图片或样式，请填写这些部分，例如 /assets /images。
account-guest-links-uses = 可以使用多少次？
account-guest-links-uses-hint = 每使用一次，可让一个浏览器访问，直到链接过期。
account-guest-links-name-hint = 访客看不到此名称。
account-guest-links-create = 创建访客链接

guest-title = 有人与您分享了一个页面
guest-lead = 通过此链接，您无需账号即可打开 { $host } 上的一个页面，有效期至 { $date }。
guest-uses = { $count ->
    [1] 此链接还可使用 1 次。请在您想查看该页面的浏览器中打开。
   *[other] 此链接还可使用 { $count } 次。
}
guest-open = 打开页面
guest-again = 之前在此浏览器中用过此链接？<page>直接前往页面</page>
guest-used-title = 此链接的使用次数已用完
guest-used-text = 它无法再让其他浏览器访问。请向发送者索取新链接。
guest-invalid-title = 此链接无效
guest-invalid-text = 此链接已过期、已被终止或不完整。请向发送者索取新链接。

account-did-details = 您的详细信息已保存。
account-did-names = 您的姓名已保存。
account-did-address = 您的邮箱地址已更改为 { $email }。
account-did-email = 您的邮箱地址已确认。
account-did-proved = 谢谢。现在请输入新的邮箱地址。
account-did-end-session = 会话已终止。
account-did-end-others = 您的所有其他会话均已终止。
account-did-gone = 该会话此前已终止。
account-did-end-app = 该应用已无法再访问您的账号。
account-did-shown = 新的令牌、应用密钥或访客链接只显示五分钟。如果您没有保存，请将其终止并重新创建。
account-did-end-token = 该令牌已失效。
account-did-end-key = 该应用密钥已失效。
account-did-end-guest-link = 该访客链接已失效，其访客已失去访问权限。

account-wrong-lifetime = 请从提供的期限中选择一个。

## The pages of administrators.

admin-history-deleted-admin = 账号已删除的管理员
admin-history-operator = 节点上的命令
admin-history-approved = 已批准
admin-history-verified = 已批准，且已确认地址
admin-history-disabled = 已停用
admin-history-enabled = 已启用
admin-history-made-admin = 已设为管理员
admin-history-removed-admin = 已取消管理员权限
admin-history-reset-factors = 已移除通行密钥、应用和恢复码
admin-history-ended-sessions = 已终止所有会话
admin-history-ended-session = 已终止一个会话
admin-history-groups = 已更改群组
admin-history-details = 已更改详细信息
admin-history-email = 已更改地址
admin-history-password = 已设置密码
admin-history-link = 已生成设置新密码的链接

## The start page with the apps.

start-title = 应用
start-heading = 您的应用
start-waiting = 您的账号正在等待批准。管理员批准后，您就可以在这里打开应用。
start-no-apps = 您的账号暂无可用的应用。
start-how-to-add = 当您<add>添加应用</add>，或访问规则中指定了应用的主机后，应用就会显示在这里。

## Signing in to apps, and what a proxy shows instead of a service.

oauth-consent-title = 授权应用
oauth-consent-heading = 要继续前往 { $app } 吗？
oauth-consent-lead = { $app } 想知道您的身份。您已使用 <strong>{ $email }</strong> 登录。
oauth-consent-receives = 它将获取：
oauth-consent-native = 您将在此设备上的应用中继续。请仅在您刚刚从该应用发起登录时才允许。
oauth-consent-allow = 允许
oauth-consent-deny = 不允许
oauth-consent-other-account = 不是您？<other>使用其他账号</other>
oauth-scope-openid = 您账号的标识符
oauth-scope-profile = 您的姓名
oauth-scope-email = 您的邮箱地址
oauth-scope-groups = 您所属的群组
oauth-scope-offline = 在您退出登录后仍可访问这些信息
oauth-refused-title = 此应用无法让您登录
oauth-refused-text = 将您转到这里的应用配置有误。请告知其运营者。
oauth-denied-title = 没有权限
oauth-denied-text = 您的账号无权访问 { $app }。
oauth-denied-network = 您无法通过当前网络打开 { $app }。
oauth-denied-hint = 如需访问权限，请联系管理员。
oauth-denied-back = 返回 { $app }
oauth-continue-at = 您将前往 { $host } 继续。
oauth-departure-title = 请稍候
oauth-continue = 继续
oauth-continue-in-app = 您将在应用中继续。
oauth-signed-out-title = 您已退出登录
oauth-signed-out-text = 您在这里以及使用此会话的应用中的会话均已终止。
oauth-signed-out-no-way-back = 您可以关闭此页面。供应用运营者参考：{ $why }
oauth-sign-in-again = 重新登录
oauth-request-too-long = 应用的请求过长。

proxy-signed-in-as = 您已使用 { $email } 登录。
proxy-to-account = 您的账号
proxy-to-server = 您的应用
proxy-other-account = 使用其他账号
proxy-waiting-title = 等待批准
proxy-waiting-explanation = 您的账号须经管理员批准后，才能打开此页面。
proxy-waiting-for-app = 您的账号须经管理员批准后，才能打开 { $app }。
proxy-waiting-advice = 请等待批准，然后重新加载此页面。
proxy-forbidden-title = 没有权限
proxy-forbidden-explanation = 您无权访问此页面。
proxy-forbidden-in-app = 您无权访问 { $app } 的此页面。
proxy-forbidden-advice = 如需访问权限，请联系管理员。
proxy-uncovered-explanation = 此页面尚未设置访问权限，因此任何人都无法打开。
proxy-uncovered-advice = 请检查地址。如果地址正确，请联系管理员，服务器日志中有处理方法。
proxy-network-explanation = 您无法通过当前网络打开此页面。
proxy-network-advice = 请连接到您所在组织的网络或 VPN，然后重试。
proxy-proof-required = 此页面需要第二验证因素，或要求您最近登录过。
proxy-proof-explanation = 您需要先确认是您本人，因此输入的内容未保存。
proxy-proof-advice = 如需保留输入的内容，请在新标签页中打开链接并完成确认。然后在此标签页中返回上一页，重新提交表单。
proxy-sign-in-advice = 完成后您会回到这里。
proxy-form-explanation = 您尚未登录，因此输入的内容未保存。
proxy-form-advice = 如需保留输入的内容，请在新标签页中打开链接并登录。然后在此标签页中返回上一页，重新提交表单。
proxy-entry-title = 无法在此登录
proxy-cookies-explanation = 您的浏览器没有发送 { $host } 所需的 Cookie。
proxy-cookies-advice = 请允许本网站使用 Cookie，然后重新加载此页面。如果仍不行，请告知网站运营者。
proxy-setup-explanation = 您已登录，但 { $host } 未配置为接受此登录。
proxy-setup-advice = 请告知网站运营者。
proxy-ambiguous-title = 请求有歧义
proxy-ambiguous-advice = 请检查地址，或从本网站的首页开始。
proxy-ambiguous-host = 此地址的主机无法与访问规则进行比对。
proxy-ambiguous-path = 此地址的路径有歧义，因此访问被拒绝。
proxy-upstream-down = 目前无法连接到 { $app }。
proxy-upstream-busy = { $app } 目前的请求过多。
proxy-upstream-slow = { $app } 响应超时。您的请求可能已执行，也可能未执行。

## Error pages, and errors that any form can have.

error-invalid-credentials = 登录凭据无效。
error-wait = 尝试次数过多。请等待 { $duration }。
error-not-signed-in = 未登录。
error-invalid-token = 令牌无效或已过期。
error-proof-required = 请确认您的身份，然后重试。
error-rate-limited = 尝试次数过多。请在 { $seconds } 秒后重试。
error-store-full = 会话存储空间已满。未做任何更改。
error-quota = 您的会话占用的内存已达到单个 IP 地址或账号的上限。未做任何更改。请减少存储的内容，或在不再需要登录的地方退出登录。
error-cut-off = 此服务器与其他服务器的连接已中断。在连接恢复之前，无法登录、退出登录或进行更改。
error-outcome-unknown = 无法确定此操作是否已完成。请先检查再重试。
error-starting = 服务器正在启动：{ $reason }。
error-internal = 内部错误。请将 { $id } 报告给服务器运营者。

error-page-to-start = 前往首页
error-page-sign-in = 登录
error-page-retry-in = 请在 { $duration }后重试。
error-page-retry-soon = 请稍后重试。
error-link-title = 此链接无效
error-link-explanation = 此链接已被使用或已过期。
error-link-advice = 请向发送者索取新链接。

error-400-title = 请求无效
error-400-explanation = 请求的格式无效。
error-400-advice = 请返回并重试。如果仍不行，请清除本网站的 Cookie。
error-401-title = 请登录
error-401-explanation = 此页面需要登录后才能访问。
error-403-title = 没有权限
error-403-explanation = 您无权执行此操作。
error-403-advice = 如果您是通过其他网站的链接进入的，请从本网站的首页开始。
error-404-title = 找不到页面
error-404-explanation = 此地址没有对应的页面。页面可能已移动，或链接已被使用。
error-404-advice = 请检查地址是否有误。
error-405-title = 不允许使用此方法
error-405-explanation = 此地址不支持该请求方法。
error-413-title = 内容过大
error-413-explanation = 请求的大小超出了服务器的限制。
error-413-advice = 请减少发送的数据量。
error-415-title = 不支持的类型
error-415-explanation = 此页面不接受这种类型的数据。
error-422-title = 输入无效
error-422-explanation = 您提交的某个值不符合要求。
error-422-advice = 请返回并修改。
error-429-title = 尝试次数过多
error-429-explanation = 尝试的次数过多。
error-429-advice = 请稍等片刻再重试。
error-431-title = Cookie 过多
error-431-explanation = 您的浏览器发送的 Cookie 过多。
error-431-advice = 请清除本网站及同一域名下其他网站的 Cookie。
error-503-title = 暂时不可用
error-503-explanation = 目前无法完成此操作。未做任何更改。
error-503-advice = 请过一段时间再试。
error-504-title = 结果未知
error-504-explanation = 服务器响应超时。您的请求可能已执行，也可能未执行。
error-504-advice = 请先检查再重试。
error-4xx-title = 请求被拒绝
error-4xx-explanation = 服务器拒绝了此请求。
error-4xx-advice = 请返回并尝试其他操作。
error-5xx-title = 服务器错误
error-5xx-explanation = 发生了内部错误。如果问题持续存在，请告知网站运营者。
error-5xx-advice = 您可以重试。

error-cross-site = 此请求来自其他网站。
error-public-url = 打开此页面所用的地址与服务器的 public_url 不一致。给运营者的提示：请将 public_url 设为用户看到的地址。
error-no-page = 此地址没有对应的页面。
error-redirect = 接下来要前往的地址无效。
error-not-done = 未执行：{ $reason }
error-not-found = { $kind ->
    [app] 找不到应用。
    [connected-account] 找不到已关联的账号。
    [factor] 找不到验证因素。
    [invitation] 找不到邀请。
    [link] 找不到链接。
    [provider] 找不到提供方。
    [session] 找不到会话。
    [token] 找不到令牌。
    [user] 找不到用户。
   *[other] 找不到 { $name }。
}
error-outdated-form-title = 当前登录的是另一个账号
error-outdated-form-text = 您现在已使用 { $email } 登录。您使用的页面是在此之前打开的，因此没有做任何更改。
error-form-not-continued = 此表单无法继续。

## Why something was not done. The JSON API and the command line show these too, in English.

refusal-fields-missing = 请填写所有字段。
refusal-done-already = 此操作已完成，或您的账号刚刚发生了变化。请检查后重试。
refusal-account-changed = 此账号刚刚被更改。请重试。
refusal-account-cookie = 此操作还需要登录时设置的账号 Cookie。请重新登录以获取。
refusal-signup-needs-link = 如需在此注册，请先通过邮件获取链接。
refusal-email-taken = 已有账号使用此邮箱地址。
refusal-email-unchanged = 这已经是您的邮箱地址。
refusal-email-change-needs-proof = 请先添加并确认通行密钥或应用，或通过邮件中的链接设置新密码。
refusal-only-admin = 您是唯一的管理员。请先将其他人设为管理员。
refusal-login-unknown = 没有账号使用此用户名；如果是邮箱地址，则必须包含一个 @。
refusal-first-name-missing = 请输入您的名字。
refusal-name-too-long = 名称最多 { $count } 个字符。
refusal-name-control = 名称不能包含控制字符。
refusal-username-missing = 请设置用户名。
refusal-username-characters = 用户名只能包含字母 a 到 z、数字、点、- 和 _。
refusal-username-first-sign = 用户名不能以点或 - 开头。
refusal-username-first-letter = 用户名必须以字母开头。
refusal-username-signs = 点、- 和 _ 只能单独出现在字母或数字之间。
refusal-username-taken = 此用户名已被占用，或曾属于他人。请换一个。
refusal-username-too-long = 用户名最多 { $count } 个字符。
refusal-attribute-fixed = 只有管理员才能更改此项。
refusal-attribute-too-long = “{ $label }”最多 { $count } 个字符。
refusal-attribute-number = “{ $label }”必须是数字，例如 5 或 2.5。
refusal-attribute-boolean = “{ $label }”必须为“是”或“否”。
refusal-attribute-list = “{ $label }”必须是以英文逗号分隔的列表。
refusal-attribute-json = “{ $label }”必须是有效的 JSON。
refusal-attribute-control = “{ $label }”不能包含换行符或控制字符。
refusal-password-too-short = 密码至少需要 { $count } 个字符。
refusal-password-too-long = 密码长度不能超过 { $count } 个字节。
refusal-password-trivial = 密码不能是单个字符的重复或简单的连续序列。
refusal-password-common = 此密码太常见：攻击者会最先尝试它。
refusal-password-known-words = 密码不能由您的邮箱地址或本网站的名称构成。
refusal-password-site-name = 此密码太容易猜到：它基本上就是本网站的名称。
refusal-password-wrong = 当前密码错误。
refusal-password-unchanged = 新密码不能与当前密码相同。
refusal-password-changed = 密码刚刚被更改。请重试。
refusal-tokens-full = 一个账号的令牌、应用密钥和访客链接合计最多 { $count } 个。请先终止一个。
refusal-token-name = 请为它命名，方便日后辨认。
refusal-logo = 请选择不超过 { $size } KiB 的 SVG、PNG、WebP 或 JPEG 文件。
refusal-settings-too-large = 设置将超出大小限制。设置最多 { $settings } MiB，所有徽标合计最多 { $logos } MiB。
refusal-settings-changed-again = 设置项 { $key } 已再次更改，因此无法撤销。请先撤销后来的更改。
refusal-settings-changed-meanwhile = 设置项 { $key } 在此期间已被改为 { $value }。未保存任何内容；再次保存即可将其覆盖。
refusal-settings-secret-again = 换用其他服务器需要重新提供密钥。请同时输入 { $key }。
refusal-settings-logo-unknown = { $key } 指定的不是已上传的徽标。请改为上传文件。
refusal-settings-sign-in-again = 只有在此更改之后登录的管理员才能确认它。
refusal-settings-on-trial = 之前的一项设置更改正在等待确认，本次更改后它将无法撤销。请先确认或撤销那项更改。
refusal-settings-for-operators = 审计日志的设置只能通过命令或配置文件更改。
refusal-settings-locked = 设置已锁定（settings.locked），只能通过命令和配置文件更改。
refusal-settings-opens = 此更改会让更多人获得访问权限，因此未保存任何内容。
refusal-settings-empty-file = 配置文件中没有任何集群级设置，因此会移除所有这类设置。
refusal-rule-no-client = { $target } 不是使用 OpenID Connect 的应用，因此这样的规则起不到任何保护作用。对于代理后面的应用，请指定其主机。
refusal-check-url = 这既不是 URL，也不是带有 URL 或回调地址的应用的名称。
refusal-app-name-taken = 已存在同名应用。
refusal-app-no-host = 访问规则适用于应用的主机。请先输入应用的地址。
refusal-app-secrets = { $count ->
    [0] 此应用没有客户端密钥。
    [1] 此应用没有可终止的旧客户端密钥。
   *[other] 此应用已有两个有效的客户端密钥。请先终止较早的那个。
}
refusal-group-members = { $count ->
   *[other] 该群组还有 { $count } 名成员。请先将其移出。
}
refusal-group-in-rule = { $target } 的规则中指定了此群组。请先更改该规则。
refusal-group-last = 这是最后一个可以打开 { $target } 的群组。没有它，所有已获批准的人都将可以打开。请改为更改或移除该规则。
refusal-token-scope-unknown = 权限范围包括 profile、sessions、admin、settings 和 activity。
refusal-token-scope-missing = 请至少选择一个权限范围。
refusal-token-scope-role = 权限范围为 { $scope } 的令牌需要此账号不具备的角色。
refusal-key-target = 请输入一个应用的地址，例如 photos.example.com 或 files.example.com/dav。
refusal-key-targets = 最多可指定 { $count } 个部分，且必须属于同一应用。
refusal-target-character = 路径中含有 { $character }，不同应用对它的理解不同。请重命名该页面，或填写其上级文件夹。
refusal-target-ending = “{ $name }”以句点或空格结尾，有些应用会将其忽略。请更改名称，或填写其上级文件夹。
refusal-key-not-accepted = { $own ->
    [true] 此应用不接受应用密钥。请检查地址，或请管理员允许使用。
   *[false] 此目标的访问规则均未设置 keys = true。
}
refusal-key-no-access = 此账号无权访问该地址。
refusal-key-needs-recent-proof = 此地址要求所有人最近都登录过，因此无法通过应用密钥和访客链接打开。
refusal-key-needs-factor = { $own ->
    [true] 此应用要求使用通行密钥或验证码。请先在此浏览器中打开它一次，然后重试。
   *[false] 访问规则设置了 factor = 2，但此账号没有第二验证因素。
}
refusal-guest-link-not-accepted = { $own ->
    [true] 此页面不接受访客链接。请检查地址，或请管理员允许使用。
   *[false] 此 URL 的访问规则缺少 passes = true。
}
refusal-guest-link-destination = { $own ->
    [true] 访客链接不能指向此地址。请检查地址，或联系管理员。
   *[false] 不允许将浏览器转到此 URL。它必须使用 https，且其主机和端口必须列在 web.redirect_domains 中。
}
refusal-guest-link-url = 请输入页面的完整地址，例如 https://photos.example.com/2026。
refusal-target-query = 此网址还会开放其他页面，而不只是此页面。如果您确实想这样做，请删除 ? 或 # 及其后的所有内容。
refusal-guest-link-also = 每个部分都须以斜杠开头，例如 /assets。
refusal-guest-link-methods = 请指定 HTTP 方法，例如 POST 和 PUT。
refusal-guest-link-lifetime = 访客链接的有效期最长为 { $count } 天。
refusal-guest-link-uses = 请输入 1 到 { $count } 之间的使用次数。
refusal-token-lifetime = 令牌的有效期最长为 { $count } 天，或直到被终止为止。
refusal-provider-unverified = 无法验证 { $label } 的响应。请重试。
refusal-provider-domain = 只有属于 { $domains } 的 { $label } 账号才能在此登录。
refusal-provider-address = { $label } 未确认您的邮箱地址，而只有属于 { $domains } 的地址才能在此登录。请在 { $label } 验证该地址，或联系管理员。
refusal-provider-algorithm = 本网站无法校验 { $label } 对响应的签名方式。请告知管理员。
refusal-confirm-otherwise = 请使用密码、验证码或通行密钥确认。
refusal-provider-cancelled = 使用 { $label } 登录已取消。
refusal-provider-failed = { $label } 未能让您登录。请重试。
refusal-provider-not-connected = 此 { $label } 账号未与您在这里的账号关联。
refusal-provider-not-asked = { $label } 没有要求您重新登录。请在那里退出登录。
refusal-provider-expired = 此次登录已过期，或是在其他浏览器或窗口中发起的。请重新开始。
refusal-provider-use-mail = 请返回，改为让我们向您发送邮件。
refusal-provider-use-command = 在服务器上运行 `sojourn user link { $email }` 可输出设置密码的链接。
refusal-provider-ask-admin = 请向管理员索取设置密码的链接，再用该密码确认。
refusal-provider-no-time = { $label } 未提供您在那里登录的时间，因此无法确认是您本人。{ $help }
refusal-provider-other-user = 此次关联是由其他用户发起的。请重新开始。
refusal-provider-only-way = 此账号是您唯一的登录方式。请先设置密码或添加通行密钥。
refusal-invited-needs-link = 您有一份邀请。请打开其中的链接来创建账号。
refusal-invited-other-address = { $label } 账号 { $account } 未使用受邀的邮箱地址。请在该服务中切换账号，或在此设置密码。
refusal-provider-taken = 其他用户已关联此账号。
refusal-providers-full = 您关联的账号过多。请先移除一个。
refusal-directory-account = 此账号由您所在组织的目录管理。只能在该目录中更改其密码、姓名和电子邮件地址，或移除此账号。
refusal-admins-only = 此页面仅供管理员使用。
refusal-role-lacks-permission = 您的角色不允许此操作。请联系管理员。
refusal-account-has-role = 只有管理员才能更改拥有角色的账号。
refusal-recovery-needs-mail = 未配置邮件服务器，因此无法通过邮件发送链接。请让管理员直接提供链接。
refusal-expiry-malformed = 请输入日期，例如 2030-01-31。
refusal-expiry-past = 此日期已过。请选择更晚的日期，或停用该账号。
refusal-expiry-admin = 管理员账号不能设置过期时间。
refusal-admin-exists = 已存在管理员。
refusal-admin-has-factor = 此账号设有第二验证因素，而此页面不会验证它；可运行 `sojourn user admin` 将其设为管理员。
refusal-user-ambiguous = 这既是一个账号的 ID，又是另一个账号的地址。
refusal-approve-disabled = 该账号已停用。请先启用。
refusal-decline-approved = 该账号已获批准。请改为停用它。
refusal-own-account = 您不能对自己的账号执行此操作，请联系其他管理员。
refusal-invited-exists = 已有账号使用此地址
refusal-account-disabled = 此账号已停用，请先启用
refusal-groups-full = 一个用户最多可加入 { $count } 个群组
refusal-group-name = 群组名称须为 1 到 { $count } 个 ASCII 字符，且不含逗号
refusal-group-spelling = 群组名称只能包含 ASCII 字符；如果是 LDAP 群组，请写作 { $name }

refusal-email-too-long = 邮箱地址过长。
refusal-email-characters = 邮箱地址只能包含英文字母、数字和普通符号。
refusal-email-at = 邮箱地址必须包含一个 @。
refusal-email-local-part = 邮箱地址中 @ 之前的部分无效。
refusal-email-domain = 邮箱地址中 @ 之后的部分无效。
refusal-mail-off = 本网站不发送邮件。请向管理员索取链接。
refusal-signup-by-invitation = 仅限受邀注册。
refusal-signup-closed = 注册已关闭。
refusal-email-verified = 您的邮箱地址已经确认过了。
refusal-link-other-account = 此链接属于其他账号。请先退出登录，再登录该账号。

refusal-app-code-missing = 请输入身份验证器应用中的验证码，或恢复码。
refusal-code-missing = 请输入验证码。
refusal-password-missing = 请输入密码。
refusal-factor-missing = 请使用通行密钥、身份验证器应用中的验证码或恢复码。
refusal-factors-full = 一个账号的通行密钥和应用合计最多 { $count } 个。请先移除一个。
refusal-passkey-known = 此通行密钥已注册。
refusal-passkey-only-way = 此通行密钥是您唯一的登录方式。请先添加其他通行密钥或设置密码。
refusal-factor-needed = 您在这里需要第二种确认身份的方式。请先添加另一种，再移除这一种。
refusal-app-code-wrong = 验证码不匹配。请输入应用当前显示的验证码。
refusal-recovery-codes-alone = 恢复码用于代替丢失的手机。请先添加并确认身份验证器应用或通行密钥。
refusal-factor-added-already = 此项已添加。恢复码只显示一次：如果您没有保存，请生成新的恢复码。
refusal-passkey-unusable = 无法使用此通行密钥：{ $reason }。
refusal-passkey-unconfirmed = 此通行密钥尚未确认。
refusal-code-not-pending = 此验证码与最近添加的验证方式不匹配。如果那不是您添加的，说明其他人知道您的密码：请更改密码。
refusal-passkey-not-pending = 此通行密钥并未在等待确认。如果您没有添加过其他通行密钥，说明其他人知道您的密码：请更改密码。
refusal-second-step-impossible = 请先添加并确认通行密钥或身份验证器应用。
refusal-second-step-by-app = 请先移除您的身份验证器应用。
refusal-second-step-by-policy = 您在这里需要第二种确认身份的方式。

## The demo pages.

demo-title = 精酿啤酒
demo-first-admin = 此服务器还没有管理员。要成为管理员，请打开服务器启动时输出的链接。如需新链接，请运行 { $command }
demo-first-admin-command = sojourn user link you@example.com
demo-mat-title = { $count ->
   *[other] 杯垫上记了 { $count } 杯啤酒
}
demo-mat-ring = 精酿啤酒 · 一次一个会话 · 精酿啤酒 · 一次一个会话 ·
demo-in-glass = 您的杯中：{ $beer }
demo-no-beer = 此会话中还没有啤酒。
demo-pour = 再来一杯
demo-counts = 无论由哪个节点响应，您的会话都会记下每一杯啤酒。
demo-your-session = 您的会话
demo-signed-in = 登录用户
demo-nobody = 无
demo-beers = 看过的啤酒
demo-beers-unit = 杯（本次会话）
demo-session = 会话
demo-node = 响应的节点
demo-no-session = 暂无
demo-no-session-hint = 浏览页面不会创建会话。会话从您的第一杯啤酒或登录时开始。
demo-sign-in = 登录
demo-sign-up = 注册
demo-to-home = 前往您的首页

## Dates and durations. Times are in UTC; a script shows them in the reader's zone.

time-date = { $year }年{ time-month }{ $day }日
time-date-and-time = { $year }年{ time-month-short }{ $day }日 { $hour }:{ $minute } UTC
time-month = { $month ->
    [1] 1月
    [2] 2月
    [3] 3月
    [4] 4月
    [5] 5月
    [6] 6月
    [7] 7月
    [8] 8月
    [9] 9月
    [10] 10月
    [11] 11月
   *[12] 12月
}
time-month-short = { $month ->
    [1] 1月
    [2] 2月
    [3] 3月
    [4] 4月
    [5] 5月
    [6] 6月
    [7] 7月
    [8] 8月
    [9] 9月
    [10] 10月
    [11] 11月
   *[12] 12月
}
time-now = 现在
time-never = 永不
time-in = { $duration }后
time-two-units = { $larger } { $smaller }
time-days = { $count ->
   *[other] { $count } 天
}
time-hours = { $count ->
   *[other] { $count } 小时
}
time-minutes = { $count ->
   *[other] { $count } 分钟
}
time-seconds = { $count ->
   *[other] { $count } 秒
}

## Mails. Their texts contain no tags.

mail-link-lifetime = 此链接在 { $lifetime }内有效，只能使用一次。
mail-link-address = 如果按钮无法使用，请将此地址复制到浏览器中：
mail-code-lead = { $for_factor ->
    [true] 或者在添加它时所用的浏览器中，在您账号的“安全”页面输入此验证码：
   *[false] 或者回到请求此验证码的那个页面，输入此验证码：
}
mail-code-line = 验证码：{ $code }
mail-code-note = 验证码在十分钟内有效，且只能在该页面使用。请勿告诉任何人。
mail-help = 帮助：{ $contact }

mail-test-subject = 来自 { $name } 的测试邮件
mail-test-lead = 这是您请求的测试邮件。邮件已送达，说明 { $name } 可以使用您输入的设置发送邮件。
mail-test-button = 打开 { $name }

mail-sign-up-subject = 创建您的 { $name } 账号
mail-sign-up-lead = 如需创建您的 { $name } 账号，请打开此链接：
mail-sign-up-button = 创建我的账号
mail-sign-up-note = 如果您没有申请账号，请忽略此邮件。系统不会创建账号。

mail-address-taken-subject = 您已有 { $name } 账号
mail-address-taken-event = 有人想将此邮箱地址用于 { $name } 账号。此地址已有账号，未做任何更改。
mail-address-taken-lead = 如果是您本人，请在此登录：
mail-address-taken-button = 登录
mail-address-taken-note = 如果您忘记了密码，可以在那里设置新密码。如果不是您本人，请忽略此邮件。

mail-verify-email-subject = 确认您在 { $name } 的邮箱地址
mail-verify-email-lead = 如需确认这是您的邮箱地址，请在已登录 { $name } 的浏览器中打开此链接：
mail-verify-email-button = 确认我的地址
mail-verify-email-effect = 如果您正在修改账号设置，这也会确认是您本人。
mail-verify-email-note = 如果您没有发起此请求，请勿打开链接。如果您有 { $name } 账号，可能有人正在使用您已登录的浏览器：请在该浏览器中退出登录。

mail-recover-subject = 为 { $name } 设置新密码
mail-recover-lead = 如需为您的 { $name } 账号设置新密码，请打开此链接：
mail-recover-button = 设置新密码
mail-recover-effect = 设置新密码后，您将在所有地方退出登录。您的通行密钥和身份验证器应用也会被移除，用于确认此操作的那一个除外。不过，某些应用可能仍会保持您的登录状态。
mail-recover-note = 如果您没有发起此请求，请忽略此邮件。您的密码不会改变。
mail-recover-at-provider = 您使用其他服务的账号登录，因此您的账号没有密码。如果无法再使用该账号，请联系技术支持。请在此登录：
mail-recover-in-directory = 您的密码只能在您所在组织的目录中更改。请在该目录中更改，或联系技术支持，然后在此登录：

mail-no-account-subject = 未找到 { $name } 账号
mail-no-account-event = 有人在 { $name } 请求设置新密码，但没有使用此邮箱地址的有效账号。
mail-no-account-lead = 如果是您本人，您注册时可能用了其他地址。请用那个地址重试：
mail-no-account-button = 尝试其他地址
mail-no-account-note = 如果不是您本人，请忽略此邮件。

mail-invite-subject = 邀请您加入 { $name }
mail-invite-lead = { $name } 的管理员邀请您创建账号。请打开此链接：
mail-invited-lead = 您已受邀加入 { $name }，但还没有账号。要创建账号，请打开邀请中的链接。如果找不到，请向管理员索取新的邀请。之后请在此登录：
mail-invite-button = 接受邀请
mail-invite-note = 如果您不知道 { $name }，请忽略此邮件。

mail-allow-email-subject = 允许更改您在 { $name } 的邮箱地址
mail-allow-email-event = 有人登录了您的 { $name } 账号，并想更改其邮箱地址。
mail-allow-email-lead = 如果是您本人，请在同一浏览器中打开此链接：
mail-allow-email-note = 如果不是您本人，说明他人知道您的密码：请立即更改密码，并且不要把此链接交给任何人。

mail-change-email-subject = 确认您在 { $name } 的新邮箱地址
mail-change-email-lead = 如需将此邮箱地址用于您的 { $name } 账号，请在已登录的浏览器中打开此链接：
mail-change-email-button = 确认我的新地址
mail-change-email-effect = 在您确认之前，仍会使用原地址。
mail-change-email-note = 如果您没有 { $name } 账号，请忽略此邮件。

mail-email-changed-subject = 您在 { $name } 的邮箱地址已更改
mail-email-changed-event = 您的 { $name } 账号的邮箱地址已更改。此邮件会同时发送到原地址和新地址。
mail-email-changed-lead = 如果是您本人，则无需任何操作。您可以在此查看账号：
mail-email-changed-button = 打开我的账号
mail-email-changed-note = 如果不是您本人，说明其他人可以访问您的账号。请立即联系 { $name } 的管理员。

mail-new-device-subject = 您的 { $name } 账号有新的登录
mail-new-device-event = 有人通过新的浏览器或设备登录了您的 { $name } 账号。
mail-new-device-lead = 如果是您本人，则无需任何操作。如果不是，请在此终止该会话并更改密码：
mail-new-device-button = 检查我的会话

mail-new-factor = { $is_passkey ->
    [true] 您的 { $name } 账号添加了一个通行密钥。
   *[false] 您的 { $name } 账号添加了一个身份验证器应用。
}
mail-new-factor-on-device = { $is_passkey ->
    [true] 您的 { $name } 账号添加了一个通行密钥，操作来自 { $system } 上的 { $browser }。
   *[false] 您的 { $name } 账号添加了一个身份验证器应用，操作来自 { $system } 上的 { $browser }。
}

mail-factor-added-subject = 您的 { $name } 账号新增了登录方式
mail-factor-added-event = 您的 { $name } 账号添加了身份验证器应用、通行密钥或第三方账号。
mail-provider-connected = 您的 { $name } 账号关联了一个第三方账号。现在可以用它登录。
mail-factor-added-lead = 如果不是您本人，请在此将其移除并更改密码：
mail-factor-added-button = 检查我的账号

mail-new-codes-subject = { $name } 的新恢复码
mail-new-codes-event = 您的 { $name } 账号生成了新的恢复码。之前的恢复码已失效。

mail-factor-removed-subject = 您的 { $name } 账号的一种登录方式已被移除
mail-factor-removed-event = 您的 { $name } 账号移除了身份验证器应用、通行密钥或第三方账号，或者关闭了两步验证。
mail-factor-removed-lead = 如果这不是您本人的操作，您也没有请管理员这样做，请在此更改密码：
mail-factor-removed-button = 检查我的账号

mail-removed-passkeys = 从您的账号中移除的通行密钥数量：{ $count }
mail-removed-app = 您的账号移除了一个身份验证器应用。
mail-removed-codes = 您的恢复码已被移除，不再有效。
mail-removed-providers = 与您的账号解除关联的第三方账号数量：{ $count }
mail-removed-tokens = 您的令牌、应用密钥和访客链接已被撤销。
mail-second-step-off = 两步验证已关闭。
mail-second-step-off-subject = { $name } 的两步验证已关闭

mail-confirm-factor-subject = 确认您在 { $name } 的新通行密钥或应用
mail-confirm-known-factor-subject = { $is_passkey ->
    [true] 确认您在 { $name } 的新通行密钥
   *[false] 确认您在 { $name } 的新身份验证器应用
}
mail-confirm-factor-event = 您的 { $name } 账号添加了身份验证器应用或通行密钥。
mail-confirm-factor-lead = 只有在您确认之后，它才会算作第二验证因素，并在密码更改后保留：
mail-confirm-factor-button = 确认
mail-confirm-factor-note = 如果您没有添加任何内容，请勿打开链接。这说明其他人知道您的密码：请立即更改密码。

mail-password-changed-subject = 您在 { $name } 的密码已更改
mail-password-changed-event = 您的 { $name } 账号的密码已更改。
mail-password-changed-lead = 如果不是您本人，请立即在此设置新密码：
mail-password-changed-button = 设置新密码

mail-recovery-code-used-subject = 您在 { $name } 的一个恢复码已被使用
mail-recovery-code-used-event = 有人使用您的一个恢复码登录了您的 { $name } 账号。每个恢复码只能使用一次。
mail-recovery-code-used-lead = 如果不是您本人，请在此更改密码并生成新的恢复码：
mail-recovery-code-used-button = 检查我的账号

mail-approved-subject = 您的 { $name } 账号已获批准
mail-approved-lead = 管理员已批准您的 { $name } 账号。您现在可以使用了：
mail-approved-button = 继续

mail-token-added-subject = 您的 { $name } 账号有新的令牌
mail-token-added-event = 您的 { $name } 账号创建了令牌、应用密钥或访客链接。程序或访客可以凭它访问，无需您的密码。
mail-token-added-lead = 如果不是您本人，请在此将其终止并更改密码：
mail-token-added-button = 检查我的令牌

mail-welcome-subject = 邀请您加入 { $name }
mail-welcome-lead = { $name } 的管理员已为您创建账号。如需设置密码，请打开此链接：
mail-welcome-button = 设置我的密码
mail-welcome-note = 如果您不知道 { $name }，请忽略此邮件。

mail-people-wait-subject = { $name } 有用户正在等待批准
mail-people-wait-lead = 有用户在 { $name } 注册，在获得批准之前无法打开任何应用。请在此批准或拒绝：
mail-people-wait-button = 查看等待中的用户
mail-people-wait-note = 您收到此邮件是因为您是管理员，每天最多一封。

mail-moved-subject = 您的 { $name } 账号已就绪
mail-moved-lead = 管理员已将您的账号迁移到 { $name }。请使用此邮箱地址和您原来的密码登录：
mail-moved-button = 登录
mail-moved-note = 如果您忘记了密码，可以在那里设置新密码。

## The device flow: people sign in to a command line or a television by typing its code here.

device-flow-title = 在其他设备上登录
device-flow-lead = 请输入程序或设备上显示的验证码。
device-flow-wrong-code = 此验证码错误、已过期或已被使用。请核对验证码，或在设备上重新开始。
device-flow-heading = 要在其他设备上登录 { $app } 吗？
device-flow-host = { $app } 将能够以您的名义使用 <strong>{ $host }</strong>。
device-flow-address = 此请求来自 IP 地址 <strong>{ $address }</strong>。
device-flow-other-address = 您的浏览器使用的是另一个 IP 地址：{ $address }。该设备可能位于其他地方。
device-flow-warning = <strong>请仅在您刚刚亲自发起此次登录时才允许。</strong>如果验证码是别人发给您的，对方将以您的名义获得访问权限。
device-flow-outside-network = 无法通过该设备所在的网络使用 { $app }。
device-flow-cancel = 取消此次登录
device-flow-allowed-title = 您已允许登录
device-flow-allowed-text = 您可以关闭此页面并返回 { $app }。
device-flow-denied-title = 您已拒绝登录
device-flow-denied-text = { $app } 不会通过此请求获得访问权限。您可以关闭此页面。

## AI agents: programs such as Claude or Cursor that use a service in a person's name.

agent-consent-title = 授权 AI 智能体
agent-consent-heading = 要允许 AI 智能体使用 { $service } 吗？
agent-consent-lead = 该智能体将在那里以您的名义操作。您已使用 <strong>{ $email }</strong> 登录。
agent-consent-service = 服务
agent-consent-service-hint = 也包括此地址之下的各级地址。
agent-consent-destination = 访问权限将授予
agent-on-device = 此设备上的某个程序
agent-consent-name = 该智能体自称
agent-consent-name-hint = 此名称未经任何人核实。
agent-unnamed = 未命名的智能体
agent-consent-device-warning = 此设备上的任何程序都可以使用这个名称。请仅在您刚刚要求某个智能体连接时才允许。
agent-consent-host-warning = 请仅在您刚刚要求 { $host } 上的智能体连接时才允许。
agent-consent-duration = 您退出登录后，该智能体仍保有访问权限。您可以随时在<apps>已关联的应用</apps>中撤销。

agent-refused-title = 此智能体无法连接
agent-refused-request = 将您转到这里的智能体发出了无法接受的请求。请尝试重新连接，或告知管理员。
agent-refused-callback = 该智能体要求将其访问权限发送到 { $callback }，但这里不允许这样做。如果您信任此智能体，请联系管理员予以允许。
agent-refused-max-age = { $service } 会定期要求用户确认身份。智能体无法做到这一点，因此不能使用此服务。

agent-list-title = AI 智能体
agent-list-hint = 这些智能体各自可以以您的名义使用一项服务，即使您已退出登录也是如此。其名称由智能体自行选定。
agent-list-service = 可使用 { $service }
agent-list-allowed-host = 已于 { $date } 授权给 { $host }
agent-list-allowed-device = 已于 { $date } 授权给您设备上的某个程序
agent-revoke = 撤销
agent-revoke-label = 撤销 { $name } 对 { $service } 的访问权限
agent-revoked = 该智能体已不再有访问权限。

## Choosing a language.

language-label = 语言
language-switch = 更改语言：{ $language }
language-hint = 页面和邮件将使用此语言。您登录的应用也可以使用它。
language-automatic = 与浏览器一致
language-save = 保存语言
language-saved = 您的语言已保存。
language-unknown = 这里不提供此语言。
language-scope = 您的语言
passkey-unnamed = 通行密钥
