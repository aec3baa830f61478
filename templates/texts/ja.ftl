### Japanese. Machine-translated from en.ftl; no native speaker has reviewed it.
### To correct a text, edit it here and open a pull request, or replace it in your own cluster: docs/users/branding.md#replace-a-text.
### Polite です・ます. sign in = ログイン, sign up = 新規登録, passkey = パスキー, second step = 2段階認証, authenticator app = 認証アプリ, recovery code = 復旧コード, confirm that it is you = 本人確認, token = トークン, key = キー, guest link = ゲストリンク, session = セッション, admin = 管理者.

## What several pages share: the frame, fields and buttons.

common-password-hint = { $count }文字以上。最も大切なのは長さです。自分にしか思いつかない組み合わせで、いくつかの単語をつなげてください。
common-or = { $first }または{ $second }

common-skip = 本文へスキップ
common-menu-of = { $name }のメニュー
common-menu-main = メイン
common-menu-home = ホーム
common-menu-apps = アプリ
common-menu-account = アカウント
common-menu-admin = 管理
common-menu-sign-out = ログアウト
common-privacy = プライバシー
common-terms = 利用規約
common-maker = Sojourn
common-get-help = ヘルプ
common-optional = 任意
common-show-password = パスワードを表示
common-first-name = 名
common-last-name = 姓
common-username = ユーザー名
common-username-hint = 各サービスに表示され、ログインにも使えます。半角英数字、ドット、-、_ で20文字以内です。
common-code = コード
common-continue-with = { $provider }で続行
common-copied = コピーしました
common-copy = コピー
common-copy-all = すべてコピー
common-no-passkey = { $create ->
    [true] パスキーは追加されませんでした。もう一度試すか、別の方法をお使いください。
   *[false] パスキーは使用されませんでした。もう一度試すか、別の方法をお使いください。
}
common-action = 操作
common-session = セッション
common-session-expires = 有効期限まで
common-session-seconds = { $count ->
   *[other] 秒
}
common-session-time-left = 残り時間
common-session-ends = { $fixed ->
    [true] セッションは、使用していても{ $duration }後に終了します。
   *[false] セッションは、使用しないと{ $duration }後に終了します。
}
common-device = { $system }の{ $browser }
common-device-unknown = 不明なブラウザ
common-session-times = { $begun }にログインしました。セッションは{ $ends }に期限切れになります。
common-session-end = { $device }（{ $address }）のセッションを終了
common-end = 終了

## Signing in and out.

signin-title = ログイン
signin-to-service = ログインして<strong>{ $service }</strong>に進みます
signin-email = メールアドレス
signin-email-or-username = メールアドレスまたはユーザー名
signin-password = パスワード
signin-remember = このデバイスでログインを保持
signin-with-passkey = パスキーでログイン
signin-forgot = ログインできない場合
signin-ask-admin = ログインできない場合は、新しいパスワードを設定するためのリンクを管理者に発行してもらえます。
signin-new-here = 初めての方は<signup>新規登録</signup>
signin-back = ログインに戻る
signin-no-match = { $has_usernames ->
    [true] ユーザー名とパスワードが一致しません。両方を確認するか、新しいパスワードを設定してください。
   *[false] メールアドレスとパスワードが一致しません。両方を確認するか、新しいパスワードを設定してください。
}
signin-passkey-refused = このパスキーは受け付けられませんでした。アカウントから削除された可能性があります。もう一度試すか、パスワードでログインしてください。
signin-directory-down = 現在、組織のディレクトリに接続できません。ディレクトリのアカウントをお使いの場合は、しばらくしてからもう一度お試しください。
signin-directory-password-expired = このパスワードは有効期限が切れているか、仮のものです。組織のディレクトリで変更するか、ヘルプデスクにお問い合わせください。その後、新しいパスワードでログインしてください。
signin-directory-restricted = このアカウントでログインできる時間帯またはコンピューターは、組織によって制限されています。ヘルプデスクにお問い合わせください。
signin-passkey-unconfirmed = このパスキーはまだ確認されていません。別の方法でログインしてから、このパスキーについてのメールにあるリンクを開いてください。
signin-provider-unproved = { $provider }では、メールアドレスが確認済みになっていません。
signin-connect-provider = { $can_sign_up ->
    [true] { $provider }アカウント（{ $account }）を連携するには、ここで一度ログインまたは新規登録してください。
   *[false] { $provider }アカウント（{ $account }）を連携するには、ここで一度ログインしてください。
}
signin-notice-password-set = パスワードを設定しました。このパスワードでログインしてください。
signin-notice-second-step = パスワードを設定しました。このパスワードでログインし、続けてパスキー、認証アプリ、復旧コードのいずれかを使用してください。
signin-notice-account-created = アカウントを作成しました。すぐにログインできます。
signin-notice-expired = ログインが時間切れになりました。最初からやり直してください。
signin-notice-link-shortened = リンクが長すぎて保持できません。ログイン後にもう一度開いてください。
signin-for-link = メールのリンクの続きに進むには、ログインしてください。
signin-for-new-email = 新しいメールアドレスを確認するには、これまでのメールアドレスでログインしてください。新しいメールアドレスは確認後に使えるようになります。
signin-cookies-blocked = ブラウザがCookieを保存しなかったため、ログインできていません。このサイトのCookieを許可し、{ $url } でサイトを開いて、もう一度ログインしてください。
signin-cookie-domain-refused = ブラウザが{ $domain }のCookieを拒否したため、ログインできていません。{ $url } でログインしてください。すでにそのアドレスを開いている場合は、設定 sessions.domain がブラウザに受け付けられないことを、サイトの運営者にお知らせください。

signout-title = ログアウト
signout-question = ログアウトしますか？
signout-asked-by = { $app }からログアウトのリクエストがありました。
signout-as = { $email }でログインしています。ログアウトすると、このセッションを共有しているサービスでもセッションが終了します。
signout-guest = このブラウザのセッションを終了します。
signout-stay = ログインしたままにする
signout-cancel = キャンセル

## Signing up, forgotten passwords, and the pages that links in mails open.

signup-title = 新規登録
signup-have-account = アカウントをお持ちの方は<signin>ログイン</signin>
signup-needs-approval = 新しいアカウントを使うには、管理者の承認が必要です。
signup-enter-address = メールアドレスを入力してください。アカウントを作成するためのメールをお送りします。
signup-closed-title = 新規登録は受け付けていません
signup-closed-why = ここでアカウントを作成できるのは管理者だけです。必要な場合は管理者に依頼してください。
signup-closed-home = ホームページへ
signup-create-title = アカウントの作成
signup-invited-title = { $name }に招待されています
signup-link-sent = 続行するには、このアドレスに送信したリンクを開いてください。
signup-for = メールアドレス：<strong>{ $email }</strong>
signup-create = アカウントを作成
signup-with-passkey = パスワードの代わりにパスキーを使う
signup-first-name-missing = すべての項目を入力してください。

waiting-title = 承認待ち
waiting-for-service = アカウント（{ $email }）の準備ができました。{ $service }を開くには、{ $name }の管理者による承認が必要です。
waiting-for-apps = アカウント（{ $email }）の準備ができました。アプリを開くには、{ $name }の管理者による承認が必要です。
waiting-mail = 承認されるとメールが届きます。
waiting-support = お問い合わせ：<support>{ $label }</support>
waiting-check = もう一度確認
waiting-account = アカウント

enter-title = あと1ステップです
enter-needs-factor = このページには、パスキーまたは認証アプリのコードが必要です。
enter-needs-factor-for = { $service }のこのページには、パスキーまたは認証アプリのコードが必要です。
enter-add-factor = アカウント（{ $email }）には、まだどちらもありません。どちらかを追加してから続行してください。
enter-unconfirmed = 追加は済んでいますが、まだ確認されていません。{ $email }にお送りしたメールのリンクを開いてください。
enter-bad-link = このリンクの{ $name }の値が無効です。目的のページをもう一度開いてください。
enter-to-security = ログイン方法の設定へ

ask-verify-title = メールアドレスの確認
ask-verify-why = ご本人のアドレスであることを確認するためのメールをお送りします。
ask-recover-why = パスワードをお忘れですか？新しいパスワードを設定するためのメールをお送りします。
ask-recover-no-mail = 新しいパスワードを設定するためのリンクを管理者に発行してもらえます。パスキーやスマートフォンをなくした場合も同様です。
ask-no-mail = この操作は管理者に依頼できます。
ask-send = メールを送信

code-title = 受信トレイをご確認ください
code-sent = { $purpose ->
    [sign_up] アカウントを作成するためのメールを<strong>{ $email }</strong>に送信しました。
    [recover] 新しいパスワードを設定するためのメールを<strong>{ $email }</strong>に送信しました。
    [change_email] このアドレスに変更するためのメールを<strong>{ $email }</strong>に送信しました。
    [confirm_factor] 新しいパスキーまたはアプリを確認するためのメールを<strong>{ $email }</strong>に送信しました。
   *[verify_email] 本人確認のためのメールを<strong>{ $email }</strong>に送信しました。
}
code-sent-by-username = ユーザー名が<strong>{ $name }</strong>のアカウントがある場合は、そのメールアドレスに、新しいパスワードを設定するためのメールを送信しました。
code-label = メールに記載のコード
code-instead-of-link = またはメールに記載のコードを入力
code-hint = { $digits }桁の数字です。メールにコードがない場合は、メールのリンクを開いてください。
code-continue = 続行
code-open-link = 続行するには、メールのリンクを開いてください。
code-delay = 届くまでに数分かかることがあります。迷惑メールフォルダもご確認ください。
code-send-again = 再送信
code-wrong-address = アドレスが違う場合は<again>入力し直す</again>
code-wrong-username = ユーザー名が違う場合は<again>入力し直す</again>
code-not-now = 後で
code-malformed = メールに記載の{ $digits }桁の数字を入力してください。
code-wrong = コードが正しくありません。最新のメールのコードを使うか、そのメールのリンクを開いてください。
code-expired = このコードは使えなくなりました。コードは10分間、リクエストしたブラウザでのみ有効です。メールのリンクを開くか、新しいメールをリクエストしてください。
code-used-up = このコードは試行回数の上限を超えました。メールのリンクを開くか、新しいメールをリクエストしてください。
code-links-only = 誤ったコードの入力が多すぎます。代わりにメールのリンクを開いてください。
code-unknown = このブラウザはコードの入力待ちではありません。メールをリクエストした場合は、そのメールのリンクを開いてください。
code-done-title = この手順は完了しています
code-done = <strong>{ $email }</strong>宛てのメールのリンクまたはコードが使用されました。
code-done-sign-in = このブラウザで続行するには、ログインしてください。

link-confirm-title = { $purpose ->
    [change_email] メールアドレスの変更
   *[verify_email] メールアドレスの確認
}
link-confirm-why = { $purpose ->
    [change_email] 今後はこのアドレスでログインします。
   *[verify_email] このアドレスがご本人のものであることを確認します。アカウントを変更中の場合は、本人確認も兼ねます。メールをリクエストした覚えがない場合は、このページを離れてください。他の人がこのブラウザを使った可能性があります。
}
link-confirm-button = { $purpose ->
    [change_email] アドレスを変更
   *[verify_email] アドレスを確認
}
link-invalid-title = このリンクは使用できません
link-invalid-factor = すでに使用されたか、確認対象のパスキーまたはアプリが削除されたか置き換えられました。
link-invalid-factor-next = 現在の登録内容は「セキュリティ」ページで確認できます。
link-invalid-security = セキュリティページを開く
link-invalid-why = すでに使用されたか、有効期限が切れています。新しいリンクに置き換えられた可能性もあります。
link-invalid-ask-again = 新しいリンクをリクエストしてください。すでにこのリンクを使った場合は、代わりにログインしてください。
link-invalid-next = アカウントをお持ちの場合は、ログインしてください。手続きはすでに完了しているかもしれません。別のリンクが必要な場合は、このリンクを受け取ったときの手順を繰り返すか、招待した人に依頼してください。
link-invalid-new = 新しいリンクを取得
link-other-title = このリンクは別のアカウント用です
link-other-as = <strong>{ $email }</strong>でログインしています。
link-other-next = ログアウトしてから、このリンクの対象のアカウントにログインしてください。リンクは引き続き有効です。

link-password-title = パスワードの設定
link-password-effect = { $has_second_factor ->
    [true] このリンクは1回だけ使えます。使用すると、このアカウントの他のセッションはすべて終了し、トークンもすべて無効になります。その後、新しいパスワードでログインし、パスキー、認証アプリ、復旧コードのいずれかを使用してください。
   *[false] このリンクは1回だけ使えます。使用すると、このアカウントの他のセッションはすべて終了し、トークンもすべて無効になります。その後、ここでログインした状態になります。
}
link-password-button = パスワードを設定
link-admin-title = 最初の管理者の作成
link-admin-why = 管理者はまだいません。このアカウントが最初の管理者になります。
link-admin-has-account = すでに登録済みの場合は、アカウントのメールアドレスとパスワードを入力してください。
link-admin-once = このリンクは、管理者がいない間に限り、1回だけ使えます。
link-admin-own-password = アカウントのパスワード
link-admin-become = 管理者になる
link-admin-create = 管理者アカウントを作成
link-admin-other-password = このアドレスには、別のパスワードのアカウントがすでにあります。

recover-title = 新しいパスワードの設定
recover-first-title = パスワードの設定
recover-welcome = { $name }へようこそ
recover-first-for = <strong>{ $email }</strong>のパスワードを設定してください
recover-effect = { $keeps_factor ->
    [true] 他のセッションはすべて終了し、アクセストークン、パスキー、認証アプリは、ここで使用するものを除いて削除されます。これらは後で追加し直せます。ただし、一部のアプリではログイン状態が続く場合があります。
   *[false] 他のセッションはすべて終了し、アクセストークン、パスキー、認証アプリは削除されます。これらは後で追加し直せます。ただし、一部のアプリではログイン状態が続く場合があります。
}
recover-codes-kept = ここで使用しない限り、復旧コードは引き続き有効です。使用すると、すべてのパスキー、認証アプリ、残りのコードが削除され、2段階認証はオフになります。
recover-codes-removed = 復旧コードも削除されます。
recover-new-password = 新しいパスワード
recover-code = コード
recover-code-hint = 認証アプリのコード、または復旧コードのいずれか1つです。
recover-button = パスワードを設定
recover-with-passkey = パスキーでパスワードを設定
recover-use-code = 代わりにコードを使う
recover-use-passkey = コードの代わりにパスキーを使う
recover-lost-all = デバイスもコードもなくした場合は、管理者に2段階認証をリセットしてもらえます。

## The second step of a sign-in, and confirming that it is you.

passkey-use = パスキーを使う
passkey-needs-script = パスキーにはJavaScriptが必要ですが、このブラウザではオフになっています。
passkey-known = このデバイスには、すでにご自身のパスキーがあります。
factor-not-now = 後で

second-step-service = 認証して<strong>{ $service }</strong>に進みます
second-step-app-code = 認証アプリのコード
second-step-recovery-code = 復旧コード
second-step-recovery-hint = 2段階認証の設定時に保存したコードです。各コードは1回だけ使えます。
second-step-passkey = このアカウントにはパスキーがあります。デバイスで指紋、顔、またはPINの確認を求められます。
second-step-use-app = 代わりに認証アプリを使う
second-step-no-codes = コードが残っていない場合は、管理者に2段階認証をリセットしてもらえます。
second-step-lost = デバイスをなくした場合は<recovery>復旧コードを使う</recovery>
second-step-lost-without-codes = デバイスをなくした場合は、管理者に2段階認証をリセットしてもらえます。
second-step-wrong-passkey = このパスキーは受け付けられませんでした。もう一度試すか、別の方法をお使いください。
second-step-wrong-app-code = このコードは正しくないか、すでに使用されています。アプリには30秒ごとに新しいコードが表示されます。
second-step-wrong-recovery-code = この復旧コードは正しくないか、すでに使用されています。各コードは1回だけ使えます。

confirm-title = 本人確認
confirm-to-continue = 続行するには本人確認が必要です
confirm-to-continue-to = { $service }に進むには本人確認が必要です
confirm-to-change-email = メールアドレスを変更するには本人確認が必要です
confirm-to-set-password = 新しいパスワードを設定するには本人確認が必要です
confirm-to-delete-account = アカウントを削除するには本人確認が必要です
confirm-to-add-app = 認証アプリを追加するには本人確認が必要です
confirm-to-add-passkey = パスキーを追加するには本人確認が必要です
confirm-to-remove-app = 認証アプリを削除するには本人確認が必要です
confirm-to-remove-passkey = パスキー「{ $name }」を削除するには本人確認が必要です
confirm-to-remove-lost = なくしたものを削除するには本人確認が必要です
confirm-to-make-codes = 新しい復旧コードを作成するには本人確認が必要です
confirm-to-choose-second-step = { $demanded ->
    [true] 2段階認証をオンにするには本人確認が必要です
   *[false] 2段階認証をオフにするには本人確認が必要です
}
confirm-to-connect = 外部アカウントを連携するには本人確認が必要です
confirm-to-disconnect = { $provider }アカウントの連携を解除するには本人確認が必要です
confirm-to-make-token = トークンを作成するには本人確認が必要です
confirm-to-make-key = キーを作成するには本人確認が必要です
confirm-to-make-guest-link = ゲストリンクを作成するには本人確認が必要です
confirm-to-end-key = キー「{ $name }」を無効にするには本人確認が必要です
confirm-to-end-guest-link = ゲストリンク「{ $name }」を無効にするには本人確認が必要です
confirm-to-end-token = トークン「{ $name }」を無効にするには本人確認が必要です
confirm-to-invite = ユーザーを招待するには本人確認が必要です
confirm-to-withdraw = 招待を取り消すには本人確認が必要です
confirm-to-change-group = グループを変更するには本人確認が必要です
confirm-to-change-app = アプリを変更するには本人確認が必要です
confirm-to-change-access = アクセスルールを変更するには本人確認が必要です
confirm-to-change-settings = 設定を変更するには本人確認が必要です
confirm-to-approve = { $email }を承認するには本人確認が必要です
confirm-to-disable = { $email }を無効にするには本人確認が必要です
confirm-to-enable = { $email }を有効にするには本人確認が必要です
confirm-to-make-admin = { $email }を管理者にするには本人確認が必要です
confirm-to-remove-admin = { $email }の管理者ロールを解除するには本人確認が必要です
confirm-to-reset-factors = { $email }のパスキー、アプリ、コードを削除するには本人確認が必要です
confirm-to-sign-out-user = { $email }をログアウトさせるには本人確認が必要です
confirm-to-recover-user = { $email }が新しいパスワードを設定できるようにするには本人確認が必要です
confirm-to-delete-user = { $email }を削除するには本人確認が必要です
confirm-to-set-groups = { $email }のグループを変更するには本人確認が必要です
confirm-to-change-user = { $email }のアカウントを変更するには本人確認が必要です
confirm-why = 他の人にブラウザを使われた場合に、{ $email }を保護するための確認です。
confirm-code = 認証アプリのコードまたは復旧コード
confirm-password = パスワード
confirm-continue = 続行
confirm-with-provider = { $provider }で続行
confirm-by-mail = { $email }宛てのメールのリンクでも本人確認ができます。
confirm-send-mail = メールを送信
confirm-use-code = コードで確認
confirm-mailed = { $email }にメールを送信しました。メールのリンクをこのブラウザで開いてから、ここで続行してください。
confirm-no-password = このアカウントには、まだパスワードがありません。管理者から受け取るリンクでパスワードを設定し、そのパスワードで本人確認をしてください。
confirm-no-password-command = サーバーで次のコマンドを実行すると、リンクが表示されます：<code>{ $command }</code>
confirm-wrong-password = パスワードが正しくありません。
confirm-wrong-code = このコードは正しくないか、すでに使用されています。
confirm-wrong-passkey = このパスキーは受け付けられませんでした。

confirm-factor-title = { $step ->
    [true] 2段階認証をオンにする
   *[false] パスキーの確認
}
confirm-factor-explained = { $step ->
    [true] 今後のログインには、先ほど追加したパスキーまたはアプリも必要になります。追加した覚えがない場合は、他の人にパスワードを知られています。このページを離れて、パスワードを変更してください。
   *[false] 確認すると、このパスキーは2つの認証要素として扱われ、パスワードを変更しても残ります。追加した覚えがない場合は、他の人にパスワードを知られています。このページを離れて、パスワードを変更してください。
}
confirm-factor-code = 新しいアプリのコードまたは新しい復旧コード
confirm-factor-code-hint = 各コードは1回のみ使用できます。入力済みのコードがまだアプリに表示されている場合は、次のコードをお待ちください。
confirm-factor-submit = 確認する
confirm-factor-with-passkey = 新しいパスキーで確認

## Passwords, passkeys, authenticator apps and recovery codes of an account.

offer-title = 次回からすばやくログイン
offer-explained = パスキーを使うと、指紋、顔、またはこのデバイスのPINでログインできます。パスワードも引き続き使えます。
offer-accept = パスキーを作成
offer-effects = 必ずご自身のデバイスで作成してください。作成すると、他のデバイスでは一度ログアウトされます。
offer-confirm = 作成後、メールでお送りするリンクを開いてください。開くまでパスキーは未確認のままで、新しいパスワードを設定すると削除されます。
offer-decline = 作成せずに続行
offer-decline-to = 作成せずに{ $service }に進む

lost-title = デバイスをなくしましたか？
lost-codes-left = { $count ->
    [0] 最後の復旧コードでログインしました。
   *[other] 復旧コードでログインしました。コードは残り{ $count }個です。
}
lost-choose = 他の人に使われないように、なくしたものを選択してください。
lost-device = { $kind ->
    [passkey] パスキー「<strong>{ $name }</strong>」（追加：{ $added }）
   *[totp] <strong>認証アプリ</strong>（追加：{ $added }）
}
lost-replace = 新しいパスキーに置き換える
lost-remove = 削除のみ行う
lost-remove-hint = { $required ->
    [true] パスキーまたはアプリを1つは残す必要があります。<app>新しい認証アプリを設定する</app>こともできます。
   *[false] 最後のパスキーまたはアプリの削除のみを行うと、2段階認証はオフになります。<app>新しい認証アプリを設定する</app>こともできます。
}
lost-nothing-chosen = 先に、なくしたものを選択してください。
lost-nothing = 何もなくしていないので続行
lost-nothing-to = 何もなくしていないので{ $service }に進む

security-title = セキュリティ
security-continue-to = { $service }に進む
security-did-password = パスワードを変更し、他のセッションを終了しました。
security-did-disconnected = パスワードを変更し、他のセッションを終了しました。外部アカウントの連携は解除されました。ログインに使う場合は、もう一度連携してください。外部アカウント由来のグループは、次にそのアカウントでログインすると元に戻ります。
security-did-added = 今後はこの方法でログインできます。他のセッションは終了しました。
security-did-removed = 削除しました。他のセッションは終了しました。
security-did-chosen = 選択内容を保存し、他のセッションを終了しました。
security-did-mail = メールを送信しました。メールのリンクを開いて完了してください。
security-did-confirmed = 確認が完了し、有効になりました。
security-did-confirm-nothing = 追加したものは削除されたため、確認するものはありません。
security-did-shown = これらのコードは一度表示済みです。保存していない場合は、新しいコードを作成してください。
security-did-proved = ありがとうございます。続けて新しいパスワードを入力してください。
security-did-recovered = パスワードを設定しました。パスキー、認証アプリ、復旧コードが削除されたため、2段階認証はオフです。パスキーまたは認証アプリをもう一度追加してください。
security-did-expired = 時間切れになりました。最初からやり直してください。
security-factor-required = { $name }では、2つ目の本人確認の方法が必要です。続行するには、パスキーまたは認証アプリを追加してください。
security-mail-title = あと1ステップです
security-mail-passkey = 新しいパスキーは、すでにログインに使えます。パスワードの変更後も残し、2段階認証にも使うには、{ $email }宛てのメールのリンクを開いてください。
security-mail-second-step = { $email }にお送りしたメールのリンクを開いてください。開いた時点で追加したものが有効になり、パスワードだけではログインできなくなります。
security-mail-again = メールを再送信
security-mail-missing = メールが届かない場合は、新しいパスワードを設定するためのリンクを管理者に依頼してください。その直後に追加したものは、すぐに有効になります。
security-next-title = 次回のログイン
security-next-plain = { $password ->
    [true] パスワードだけでログインできます。
   *[false] パスワードもパスキーもありません。いつでもここにログインできるように、どちらかを追加してください。
}
security-next-passkey = { $password ->
    [true] パスキーまたはパスワードを使います。どちらか一方でログインできます。
   *[false] パスキーを使います。他のログイン方法は、パスキーがなくても使えます。
}
security-next-demanded-passkey = { $app ->
    [true] パスキーだけでログインできます。パスワードを使う場合は、続けてパスキーまたはアプリのコードも必要です。
   *[false] パスキーだけでログインできます。パスワードだけではログインできません。パスキーのないデバイスでは、復旧コードも必要です。
}
security-next-demanded-app = パスワードの後に、認証アプリのコードが必要です。
security-step-on = 2段階認証：オン
security-step-off = 2段階認証：オフ
security-step-explained = 2段階認証を使うと、他の人はパスワードを知ってもログインできません。オンにすると、どのデバイスでもパスキーまたは復旧コードが必要になります。
security-step-demand = 2段階認証をオンにする
security-step-end = 2段階認証をオフにする
security-step-end-question = ご自身だけでなく、パスワードを知っている人なら誰でも、パスワードだけでログインできるようになります。他のセッションはすべて終了します。
security-step-end-yes = はい、オフにします
security-step-by-policy = { $name }では2段階認証が必須です。
security-step-impossible = パスワードの後に2段階認証を使うには、パスキーまたは認証アプリを追加して確認してください。
security-added = 追加：{ $added }
security-added-used = 追加：{ $added }、最終使用：{ $used }
security-unconfirmed = 未確認
security-remove = 削除
security-remove-yes = はい、削除します
security-passkeys-title = パスキー
security-passkeys-explained = 指紋、顔、またはデバイスのPINでログインできます。パスキーは、パスワードとコードの代わりになります。推測されることも、偽のページに盗まれることもありません。
security-passkey-add = パスキーを追加
security-passkey-required = ここではこのパスキーが必要です。削除するには、先に別のパスキーまたはアプリを追加してください。
security-passkey-remove-question = このパスキーではログインできなくなります。他のセッションはすべて終了します。
security-app-title = 認証アプリ
security-app-explained = スマートフォンのアプリに、30秒ごとに新しいコードが表示されます。パスワードの後にそのコードを入力します。
security-app-add = 認証アプリを追加
security-app-move = 別のアプリに移行
security-app-required = ここではこのアプリが必要です。削除するには、先にパスキーを追加してください。
security-app-remove-question = このアプリのコードではログインできなくなります。他のセッションはすべて終了します。
security-codes-title = 復旧コード
security-codes-explained = デバイスをなくした場合、2段階認証で各コードを1回ずつデバイスの代わりに使えます。
security-codes-few = コードが残りわずかです。必要になる前に、新しいコードを作成してください。
security-codes-none = コードがありません。必要になる前に作成してください。
security-codes-left = 残りのコード：{ $count }個、作成：{ $made }
security-codes-new = 新しいコードを作成
security-codes-new-question = 現在のコードは使えなくなります。
security-codes-new-yes = はい、新しいコードを作成します
security-providers-title = 外部アカウント
security-providers-explained = すでにお持ちのアカウントでログインできます。
security-connected = 連携：{ $connected }
security-connected-used = 連携：{ $connected }、最終使用：{ $used }
security-provider-connect = { $provider }と連携
security-provider-remove-question = { $waiting ->
    [true] この{ $provider }アカウントではログインできなくなります。他のセッションはすべて終了し、メールでの確認が済んでいないログイン方法は削除されます。
   *[false] この{ $provider }アカウントではログインできなくなります。他のセッションはすべて終了します。
}
security-password-title = パスワード
security-password-explained = { $password ->
    [true] 新しいパスワードを設定すると、他のセッションはすべて終了します。
   *[false] 現在はパスワードなしでログインしています。パスワードを設定すると、他のセッションはすべて終了します。
}
security-password-disconnects = 外部アカウントの連携も解除されます。後でもう一度連携できます。外部アカウント由来のグループは、次にそのアカウントでログインすると元に戻ります。
security-password-removes = メールでの確認が済んでいないログイン方法も削除されます。
security-password-keeps = 他のパスキーは残ります。心当たりのないものは削除してください。
security-password-current = 現在のパスワード
security-password-in-directory = パスワードは組織のディレクトリのものです。変更はディレクトリで行ってください。
security-password-new = 新しいパスワード
security-password-change = パスワードを変更
security-password-set = パスワードを設定
security-password-end-tokens = { $count ->
   *[other] トークン、キー、ゲストリンク（計{ $count }件）も無効にする（使用している人は誰もアクセスできなくなります）
}
security-wrong-password = 現在のパスワードが正しくありません。

new-passkey-explained = デバイスで指紋、顔、またはPINの確認を求められます。これらの情報がデバイスの外に出ることはありません。
new-passkey-next-time = { $compulsory ->
    [true] 次回からはパスキーでログインします。パスワードだけではログインできません。
   *[false] 次回からはパスキーでログインします。他のデバイスでは、これまでどおりログインします。
}
new-passkey-name = 名前
new-passkey-name-hint = パスキーを見分けるための名前です（例：スマートフォン）
new-passkey-submit = パスキーを作成
new-passkey-unsupported = ボタンが表示されない場合、このブラウザはパスキーに対応していません。<app>代わりに認証アプリを追加</app>

new-app-next-time = 追加後は、パスワードの後にこのアプリのコードが必要になります。
new-app-replaces = 現在のアプリと置き換わります。現在のアプリのコードは使えなくなります。
new-app-scan = このコードを認証アプリでスキャンしてください。多くのパスワードマネージャーも認証アプリとして使えます。
new-app-qr = 認証アプリ用のQRコード
new-app-here = アプリがこのデバイスにある場合は、<open>ここから開く</open>か、次のキーを入力してください：
new-app-wait = アプリに次のコードが表示されるまでお待ちください。このサイトのコードが表示されない場合は、<again>最初からやり直してください</again>。
new-app-code = アプリに現在表示されているコード
new-app-submit = アプリを追加

recovery-codes-title = 復旧コード
recovery-codes-explained = 2段階認証で、なくしたデバイスの代わりに使います。各コードは1回だけ使えます。<strong>表示されるのは今回限りです。</strong>
recovery-codes-owner = { $name }、{ $email }
recovery-codes-save = パスワードマネージャーに保存するか、このページを印刷してください。
recovery-codes-wait = あと1ステップです。{ $email }にお送りしたメールのリンクを開いてください。
recovery-codes-saved = 保存しました

## The other pages of one's own account.

account-title = アカウント

account-tab-profile = プロフィール
account-tab-security = セキュリティ
account-tab-sessions = セッション
account-tab-apps = アプリ
account-tab-tokens = トークン

account-home-welcome-name = ようこそ、{ $name }さん
account-home-welcome = ようこそ
account-home-lead = このセッションを共有するすべてのサーバーにログインしています。
account-home-waits = アカウントは承認待ちです。管理者が承認すると、このログインで利用するサービスを開けるようになります。
account-home-name = 名前
account-home-email = メール
account-home-to-demo = デモへ

account-profile-waits = アカウントは承認待ちです。このページは使用できます。管理者がアカウントを承認すると、このログインで利用するサービスを開けるようになります。
account-profile-name = 名前
account-profile-unsaved = 再ログインが必要だったため、名前はまだ保存されていません。確認してから保存してください。
account-profile-save-names = 名前を保存
account-profile-details = 詳細情報
account-profile-username-hint = ログインに使えます。
account-profile-fixed = この項目は管理者が変更できます。
account-profile-in-directory = 名前とメールアドレスは組織のディレクトリから取得されます。変更はディレクトリで行ってください。
account-profile-save-details = 詳細情報を保存

account-email = メールアドレス
account-email-confirmed = 確認済み
account-email-unconfirmed = 未確認
account-email-confirm = このアドレスは未確認のため、サービスには提供されません。<send>確認メールを送信</send>
account-email-admin-confirms = ご本人のアドレスであることを管理者が確認すると、アドレスがサービスに提供されます。
account-email-hint = { $mail ->
    [true] ログインに使用します。変更する場合は、新しいアドレスを確認するためのリンクをメールでお送りします。
   *[false] ログインに使用します。
}
account-email-change = アドレスを変更

account-data = アカウントのデータ
account-data-hint = 登録日は{ $date }です。ファイルにはアカウントのデータが含まれますが、操作履歴は含まれません。各サービスはそれぞれ独自のデータを保持しています。
account-data-download = データをダウンロード

account-delete = アカウントを削除
account-delete-question = アカウントを削除し、すべてのセッションを終了して、すべてのトークンを無効にします。この操作は元に戻せません。
account-delete-which = 削除するアカウントは{ $email }です。
account-delete-yes = はい、アカウントを削除します

account-deleted = アカウントを削除しました
account-deleted-lead = すべての場所からログアウトしました。ただし、一部のアプリではログイン状態が続く場合があります。これまでに利用したサービスには、独自のデータが残っている場合があります。削除は各サービスに依頼してください。
account-deleted-to-start = トップページへ

account-connect-title = アカウントの連携
account-connect-question = { $provider }アカウントを連携しますか？
account-connect-effect = 今後は、この外部アカウントで{ $email }にログインできます。他のセッションは終了します。この{ $provider }アカウントがご自身のものである場合にのみ続行してください。
account-connect = 連携する
account-connect-not-now = 後で

account-sessions = ログイン中の場所
account-sessions-hint = 心当たりのないセッションがあれば終了し、その後<change>パスワードを変更</change>してください。
account-sessions-short-for-roles = このアカウントのようにロールを持つアカウントでは、「このデバイスでログインを保持」を選んでも、ここでは常に短いセッションになります。
account-sessions-current = このセッション
account-sessions-end-others = 他をすべて終了
account-sessions-end-question = ここ以外のすべての場所からログアウトします。ただし、一部のアプリではログイン状態が続く場合があります。
account-sessions-end-yes = はい、終了します

account-apps-title = 連携中のアプリ
account-apps = アカウント情報を受け取っているアプリ
account-apps-none = 連携中のアプリはありません
account-apps-hint = このアカウントでログインしたアプリです。アプリのアクセスを終了しても、アプリ側のセッションが終わるまではログインしたままになる場合があります。アプリにはいつでも再ログインできます。
account-apps-current = このセッション
account-apps-since = { $offline ->
    [true] { $date }から（ログアウト中も含む）
   *[false] { $date }から
}
account-apps-receives = 受け取る情報
account-apps-end = { $app }のアクセスを終了
account-apps-none-hint = このアカウントでログインしたアプリがここに表示されます。

account-tokens = トークン
account-tokens-none = トークンはまだありません
account-tokens-new = { $kind ->
    [key] 新しいキー
    [guest_link] 新しいゲストリンク
   *[token] 新しいトークン
}
account-tokens-copy = 表示されるのは1回だけです。今すぐコピーしてください。
account-tokens-hint = トークンを使うと、プログラムがパスワードなしでご本人の代わりに操作できます。トークンは、期限が切れるか無効にするまで有効です。パスワードを変更するときは、トークンも無効にするかどうかを選べます。リンクでパスワードを再設定すると、トークンは無効になります。
account-tokens-until = 対象：{ $scopes }、{ $date }まで
account-tokens-endless = 対象：{ $scopes }、無期限
account-tokens-used = 作成：{ $created }、最終使用：{ $used }
account-tokens-unused = 作成：{ $created }、未使用
account-tokens-end = { $kind ->
    [key] キー「{ $name }」の利用を終了
    [guest_link] ゲストリンク「{ $name }」の利用を終了
   *[token] トークン「{ $name }」の利用を終了
}
account-tokens-create-title = トークンの作成
account-tokens-name = 名前
account-tokens-valid-for = 有効期間
account-tokens-year = 1年
account-tokens-never = 自分で無効にするまで
account-tokens-scopes = 許可する操作
account-tokens-scope-profile = 本人の情報を見る
account-tokens-scope-sessions = セッションを一覧表示、終了する
account-tokens-scope-admin = 管理者として操作する
account-tokens-scope-settings = 設定、グループ、アプリを変更する
account-tokens-scope-people = 自分のロールで許可された範囲で、ユーザーのアカウントを操作する
account-tokens-scope-read-settings = 設定、グループ、アプリを読み取る
account-tokens-scope-activity = 監査ログを読み取る
account-tokens-create = トークンを作成

account-keys = アプリ用のキー
account-keys-hint = キーは、ログインページを表示できないスマートフォンアプリやプログラムで使います。キーで開けるのは1つのアプリだけで、それ以外は開けません。
account-keys-how = プログラムにユーザー名とパスワードを求められたら、任意の名前を入力し、パスワードにこのキーを入力してください。ヘッダーを追加できる場合は、名前を Sojourn-Token、値をこのキーにしてください。
account-keys-create-title = キーの作成
account-keys-only = アプリのアドレス
account-keys-only-hint = 例：photos.example.com。一部に限定する場合は files.example.com/dav のように入力します。
account-keys-name-hint = 使用する場所です（例：「自分のスマートフォン」）。
account-keys-create = キーを作成

account-guest-links = ゲストリンク
account-guest-links-hint = ゲストリンクを使うと、ご自身が開けるページを、アカウントのない人も閲覧できます。リンクを無効にすると、その人たちはすぐにアクセスできなくなります。
account-guest-links-how = ページを見せてもよい人にだけ送ってください。リンクを知っている人は誰でも使用できます。
account-guest-links-left = { $count ->
    [0] 残り回数はありません。すでに開いたゲストは引き続きアクセスできます。
   *[other] 残り{ $count }回（全{ $all }回）
}
account-guest-links-create-title = ゲストリンクの作成
account-guest-links-url = ページのアドレス
account-guest-links-url-hint = ブラウザからコピーしてください。ゲストは、その下の階層もすべて開けます（例：/2026 の下の /2026/may）。? や # 以降の部分で範囲が制限されることはありません。
account-guest-links-also = アプリの他の部分
account-guest-links-also-hint = ページに他の場所の画像やスタイルが必要な場合は、その部分を指定してください（例：/assets /images）。
account-guest-links-uses = 使用できる回数
account-guest-links-uses-hint = 1回の使用につき1つのブラウザが、リンクの有効期限までアクセスできます。
account-guest-links-name-hint = ゲストには表示されません。
account-guest-links-create = ゲストリンクを作成

guest-title = ページが共有されました
guest-lead = このリンクを使うと、{ $date }まで、アカウントなしで{ $host }のページを開けます。
guest-uses = { $count ->
    [1] あと1回使用できます。ページを見たいブラウザで開いてください。
   *[other] あと{ $count }回使用できます。
}
guest-open = ページを開く
guest-again = このブラウザでこのリンクを使ったことがある場合は<page>直接ページへ進む</page>
guest-used-title = このリンクは使用回数の上限に達しました
guest-used-text = これ以上、別のブラウザからはアクセスできません。送った人に新しいリンクを依頼してください。
guest-invalid-title = このリンクは使用できません
guest-invalid-text = 有効期限が切れたか、無効にされたか、リンクが不完全です。送った人に新しいリンクを依頼してください。

account-did-details = 詳細情報を保存しました。
account-did-names = 名前を保存しました。
account-did-address = メールアドレスを{ $email }に変更しました。
account-did-email = メールアドレスを確認しました。
account-did-proved = ありがとうございます。新しいメールアドレスを入力してください。
account-did-end-session = セッションを終了しました。
account-did-end-others = 他のセッションをすべて終了しました。
account-did-gone = セッションはすでに終了していました。
account-did-end-app = アプリはアカウントにアクセスできなくなりました。
account-did-shown = 新しいトークン、キー、ゲストリンクが表示されるのは5分間だけです。保存していない場合は、終了して新しく作成してください。
account-did-end-token = トークンは無効になりました。
account-did-end-key = キーは無効になりました。
account-did-end-guest-link = ゲストリンクは無効になり、ゲストはアクセスできなくなりました。

account-wrong-lifetime = 表示されている期間の中から選択してください。

## The pages of administrators.

admin-history-deleted-admin = アカウントが削除された管理者
admin-history-operator = ノード上のコマンド
admin-history-approved = 承認
admin-history-verified = 承認してアドレスを確認
admin-history-disabled = 無効化
admin-history-enabled = 有効化
admin-history-made-admin = 管理者に設定
admin-history-removed-admin = 管理者権限を解除
admin-history-reset-factors = パスキー、アプリ、コードを削除
admin-history-ended-sessions = すべてのセッションを終了
admin-history-ended-session = セッションを1件終了
admin-history-groups = グループを変更
admin-history-details = 詳細情報を変更
admin-history-email = アドレスを変更
admin-history-password = パスワードを設定
admin-history-link = 新しいパスワード用のリンクを作成

## The start page with the apps.

start-title = アプリ
start-heading = マイアプリ
start-waiting = アカウントは承認待ちです。管理者が承認すると、ここからアプリを開けるようになります。
start-no-apps = このアカウントで使えるアプリはまだありません。
start-how-to-add = <add>アプリを追加する</add>か、アクセスルールでアプリのホストを指定すると、ここに表示されます。

## Signing in to apps, and what a proxy shows instead of a service.

oauth-consent-title = アプリの許可
oauth-consent-heading = { $app }に進みますか？
oauth-consent-lead = { $app }がご本人の情報を求めています。現在<strong>{ $email }</strong>でログインしています。
oauth-consent-receives = アプリが受け取る情報：
oauth-consent-native = このデバイスのアプリに移動します。たった今そのアプリでご自身がログインを始めた場合にのみ許可してください。
oauth-consent-allow = 許可
oauth-consent-deny = 許可しない
oauth-consent-other-account = ご本人でない場合は<other>別のアカウントを使う</other>
oauth-scope-openid = アカウントの識別子
oauth-scope-profile = 名前
oauth-scope-email = メールアドレス
oauth-scope-groups = 所属グループ
oauth-scope-offline = ログアウト後もこれらの情報にアクセスする権限
oauth-refused-title = このアプリにはログインできません
oauth-refused-text = 移動元のアプリが正しく設定されていません。アプリの運営者にお知らせください。
oauth-denied-title = 許可されていません
oauth-denied-text = このアカウントには{ $app }へのアクセス権がありません。
oauth-denied-network = 現在お使いのネットワークからは{ $app }を開けません。
oauth-denied-hint = アクセスが必要な場合は、管理者に依頼してください。
oauth-denied-back = { $app }に戻る
oauth-continue-at = { $host }に移動します。
oauth-departure-title = 少々お待ちください
oauth-continue = 続行
oauth-continue-in-app = アプリに移動します。
oauth-signed-out-title = ログアウトしました
oauth-signed-out-text = ここでも、このセッションを使うアプリでも、セッションが終了しました。
oauth-signed-out-no-way-back = このページは閉じてかまいません。アプリの運営者向けの情報：{ $why }
oauth-sign-in-again = もう一度ログイン
oauth-request-too-long = アプリからのリクエストが長すぎます。

proxy-signed-in-as = { $email }でログインしています。
proxy-to-account = アカウント
proxy-to-server = マイアプリ
proxy-other-account = 別のアカウントを使う
proxy-waiting-title = 承認待ち
proxy-waiting-explanation = このページを開くには、管理者によるアカウントの承認が必要です。
proxy-waiting-for-app = { $app }を開くには、管理者によるアカウントの承認が必要です。
proxy-waiting-advice = 承認を待ってから、このページを再読み込みしてください。
proxy-forbidden-title = 許可されていません
proxy-forbidden-explanation = このページへのアクセス権がありません。
proxy-forbidden-in-app = { $app }のこのページへのアクセス権がありません。
proxy-forbidden-advice = アクセスが必要な場合は、管理者に依頼してください。
proxy-uncovered-explanation = このページはアクセスが設定されていないため、誰も開けません。
proxy-uncovered-advice = アドレスを確認してください。正しい場合は、管理者に連絡してください。対処方法はサーバーのログに記載されています。
proxy-network-explanation = 現在お使いのネットワークからは、このページを開けません。
proxy-network-advice = 組織のネットワークまたはVPNに接続してから、もう一度お試しください。
proxy-proof-required = このページには、2つ目の認証要素または直近のログインが必要です。
proxy-proof-explanation = 先に本人確認が必要なため、入力内容は保存されませんでした。
proxy-proof-advice = 入力内容を残すには、リンクを新しいタブで開いて本人確認をしてください。その後、このタブで前のページに戻り、フォームをもう一度送信してください。
proxy-sign-in-advice = 完了後、このページに戻ります。
proxy-form-explanation = ログインしていないため、入力内容は保存されませんでした。
proxy-form-advice = 入力内容を残すには、リンクを新しいタブで開いてログインしてください。その後、このタブで前のページに戻り、フォームをもう一度送信してください。
proxy-entry-title = このサイトにログインできませんでした
proxy-cookies-explanation = { $host }に必要なCookieがブラウザから送信されませんでした。
proxy-cookies-advice = このサイトのCookieを許可して、ページを再読み込みしてください。解決しない場合は、サイトの運営者にお知らせください。
proxy-setup-explanation = ログインしていますが、{ $host }はそのログインを受け付けるように設定されていません。
proxy-setup-advice = このサイトの運営者にお知らせください。
proxy-ambiguous-title = あいまいなリクエスト
proxy-ambiguous-advice = アドレスを確認するか、このサイトのホームページからやり直してください。
proxy-ambiguous-host = このアドレスのホストは、アクセスルールと照合できません。
proxy-ambiguous-path = このアドレスのパスがあいまいなため、アクセスは拒否されました。
proxy-upstream-down = 現在、{ $app }に接続できません。
proxy-upstream-busy = 現在、{ $app }へのリクエストが多すぎます。
proxy-upstream-slow = { $app }の応答に時間がかかりすぎました。リクエストは実行された可能性も、実行されていない可能性もあります。

## Error pages, and errors that any form can have.

error-invalid-credentials = 認証情報が正しくありません。
error-wait = 試行回数が多すぎます。{ $duration }お待ちください。
error-not-signed-in = ログインしていません。
error-invalid-token = トークンが無効か、有効期限が切れています。
error-proof-required = 本人確認をしてから、もう一度お試しください。
error-rate-limited = 試行回数が多すぎます。{ $seconds }秒後にもう一度お試しください。
error-store-full = セッションの保存領域がいっぱいです。何も変更されていません。
error-quota = セッションのメモリ使用量が、1つのIPアドレスまたはアカウントの上限に達しています。何も変更されていません。保存するデータを減らすか、ログインが不要になった場所でログアウトしてください。
error-cut-off = このサーバーと他のサーバーとの接続が切れています。接続が回復するまで、ログイン、ログアウト、変更はできません。
error-outcome-unknown = この操作が実行されたかどうかは不明です。もう一度試す前に確認してください。
error-starting = このサーバーは起動中です：{ $reason }。
error-internal = 内部エラーが発生しました。このサーバーの運営者に { $id } をお知らせください。

error-page-to-start = トップページへ
error-page-sign-in = ログイン
error-page-retry-in = { $duration }後にもう一度お試しください。
error-page-retry-soon = 少し待ってから、もう一度お試しください。
error-link-title = このリンクは使用できません
error-link-explanation = すでに使用されたか、有効期限が切れています。
error-link-advice = 送った人に新しいリンクを依頼してください。

error-400-title = 無効なリクエスト
error-400-explanation = リクエストの形式が正しくありません。
error-400-advice = 前のページに戻って、もう一度お試しください。解決しない場合は、このサイトのCookieを削除してください。
error-401-title = ログインしてください
error-401-explanation = このページを見るにはログインが必要です。
error-403-title = 許可されていません
error-403-explanation = この操作を行う権限がありません。
error-403-advice = 別のサイトのリンクから来た場合は、このサイトのホームページからやり直してください。
error-404-title = ページが見つかりません
error-404-explanation = このアドレスにページはありません。ページが移動したか、リンクがすでに使用された可能性があります。
error-404-advice = アドレスに誤りがないか確認してください。
error-405-title = 許可されていないメソッド
error-405-explanation = このアドレスは、このリクエストメソッドに対応していません。
error-413-title = サイズが大きすぎます
error-413-explanation = リクエストが、このサーバーで受け付けられるサイズを超えています。
error-413-advice = 送信するデータを減らしてください。
error-415-title = 対応していない形式
error-415-explanation = このページは、この形式のデータを受け付けません。
error-422-title = 無効な入力
error-422-explanation = 送信された値の中に、使用できないものがあります。
error-422-advice = 前のページに戻って修正してください。
error-429-title = 試行回数が多すぎます
error-429-explanation = 試行回数が上限を超えました。
error-429-advice = しばらく待ってから、もう一度お試しください。
error-431-title = Cookieが多すぎます
error-431-explanation = ブラウザから送信されるCookieが多すぎます。
error-431-advice = このサイトと、同じドメインの他のサイトのCookieを削除してください。
error-503-title = 一時的に利用できません
error-503-explanation = 現在この操作は実行できません。何も変更されていません。
error-503-advice = 時間をおいてから、もう一度お試しください。
error-504-title = 結果が不明です
error-504-explanation = サーバーの処理に時間がかかりすぎました。リクエストは実行された可能性も、実行されていない可能性もあります。
error-504-advice = もう一度試す前に確認してください。
error-4xx-title = リクエストが拒否されました
error-4xx-explanation = サーバーがこのリクエストを拒否しました。
error-4xx-advice = 前のページに戻って、別の方法をお試しください。
error-5xx-title = サーバーエラー
error-5xx-explanation = 内部エラーが発生しました。続く場合は、このサイトの運営者にお知らせください。
error-5xx-advice = もう一度お試しいただけます。

error-cross-site = このリクエストは別のサイトから送信されました。
error-public-url = このページは、サーバーの public_url と一致しないアドレスで開かれました。運営者向けのヒント：public_url を、ユーザーに表示されるアドレスに設定してください。
error-no-page = このアドレスにページはありません。
error-redirect = 移動先のアドレスが無効です。
error-not-done = 実行されませんでした：{ $reason }
error-not-found = { $kind ->
    [app] アプリが見つかりません。
    [connected-account] 連携中のアカウントが見つかりません。
    [factor] 認証要素が見つかりません。
    [invitation] 招待が見つかりません。
    [link] リンクが見つかりません。
    [provider] プロバイダーが見つかりません。
    [session] セッションが見つかりません。
    [token] トークンが見つかりません。
    [user] ユーザーが見つかりません。
   *[other] { $name }が見つかりません。
}
error-outdated-form-title = 別のアカウントでログインしています
error-outdated-form-text = 現在は{ $email }でログインしています。使用したページはその前に開かれたものなので、何も変更されていません。
error-form-not-continued = このフォームは続行できません。

## Why something was not done. The JSON API and the command line show these too, in English.

refusal-fields-missing = すべての項目を入力してください。
refusal-done-already = すでに実行済みか、アカウントがたった今変更されました。確認してから、もう一度お試しください。
refusal-account-changed = このアカウントはたった今変更されました。もう一度お試しください。
refusal-account-cookie = この操作には、ログイン時に設定されるアカウントのCookieも必要です。もう一度ログインして取得してください。
refusal-signup-needs-link = ここで新規登録するには、まずメールでリンクをリクエストしてください。
refusal-email-taken = このメールアドレスのアカウントはすでに存在します。
refusal-email-unchanged = 現在のメールアドレスと同じです。
refusal-email-change-needs-proof = 先にパスキーまたはアプリを追加して確認するか、メールで届くリンクから新しいパスワードを設定してください。
refusal-only-admin = 他に管理者がいません。先に他の人を管理者にしてください。
refusal-login-unknown = このユーザー名のアカウントはありません。メールアドレスの場合は、@ を1つ含める必要があります。
refusal-first-name-missing = 名を入力してください。
refusal-name-too-long = 名前は{ $count }文字以内にしてください。
refusal-name-control = 名前に制御文字は使えません。
refusal-username-missing = ユーザー名を決めてください。
refusal-username-characters = ユーザー名に使えるのは、半角の英字（a～z）、数字、ドット、-、_ だけです。
refusal-username-first-sign = ユーザー名の先頭にドットや - は使えません。
refusal-username-first-letter = ユーザー名は英字で始めてください。
refusal-username-signs = ドット、-、_ は、英字または数字の間に1つずつしか使えません。
refusal-username-taken = このユーザー名は使用中か、以前に他の人が使用していました。別の名前にしてください。
refusal-username-too-long = ユーザー名は{ $count }文字以内にしてください。
refusal-attribute-fixed = この項目を変更できるのは管理者だけです。
refusal-attribute-too-long = { $label }は{ $count }文字以内にしてください。
refusal-attribute-number = { $label }には、5や2.5のような数値を入力してください。
refusal-attribute-boolean = { $label }は「はい」か「いいえ」にしてください。
refusal-attribute-list = { $label }は、項目をカンマ（,）で区切ったリストにしてください。
refusal-attribute-json = { $label }は有効なJSONにしてください。
refusal-attribute-control = { $label }に改行や制御文字は使えません。
refusal-password-too-short = パスワードは{ $count }文字以上にしてください。
refusal-password-too-long = パスワードは{ $count }バイト以内にしてください。
refusal-password-trivial = 同じ文字の繰り返しや単純な連続は、パスワードに使えません。
refusal-password-common = このパスワードはよく使われているため、攻撃者が真っ先に試します。
refusal-password-known-words = メールアドレスやこのサイトの名前で作ったパスワードは使えません。
refusal-password-site-name = このパスワードは、このサイトの名前とほとんど同じなので、簡単に推測されてしまいます。
refusal-password-wrong = 現在のパスワードが正しくありません。
refusal-password-unchanged = 新しいパスワードは現在のパスワードと異なるものにしてください。
refusal-password-changed = パスワードはたった今変更されました。もう一度お試しください。
refusal-tokens-full = 1つのアカウントで持てるトークン、キー、ゲストリンクは合計{ $count }件までです。先にどれかを無効にしてください。
refusal-token-name = 後で見分けられるように、名前を付けてください。
refusal-logo = { $size } KiB以下のSVG、PNG、WebP、JPEGファイルを選択してください。
refusal-settings-too-large = 設定のサイズが大きくなりすぎます。上限は、設定が{ $settings } MiB、ロゴが合計{ $logos } MiBです。
refusal-settings-changed-again = 設定 { $key } がその後また変更されたため、元に戻せません。先に、後から行われた変更を元に戻してください。
refusal-settings-changed-meanwhile = この間に、設定 { $key } が { $value } に変更されました。何も保存されていません。上書きするには、もう一度保存してください。
refusal-settings-secret-again = 別のサーバーを使うには、シークレットの再入力が必要です。{ $key } も入力してください。
refusal-settings-logo-unknown = { $key } で指定されたロゴはアップロードされていません。代わりにファイルをアップロードしてください。
refusal-settings-sign-in-again = この変更を確定できるのは、変更後にログインした管理者だけです。
refusal-settings-on-trial = 以前の設定変更が確定待ちです。今回の変更を行うと、その変更は元に戻せなくなります。先に確定するか、元に戻してください。
refusal-settings-for-operators = 監査ログの設定は、コマンドまたは構成ファイルでのみ変更できます。
refusal-settings-locked = 設定はロックされています（settings.locked）。コマンドと構成ファイルでのみ変更できます。
refusal-settings-opens = この変更ではアクセスできる人が増えるため、何も保存されませんでした。
refusal-settings-empty-file = 構成ファイルにクラスター全体の設定が1つもないため、適用するとそれらの設定がすべて削除されてしまいます。
refusal-rule-no-client = { $target }はOpenID Connectを使うアプリを指していないため、このルールでは何も保護されません。プロキシの背後にあるアプリの場合は、そのホストを指定してください。
refusal-check-url = これはURLでも、URLやコールバックを持つアプリの名前でもありません。
refusal-app-name-taken = この名前のアプリはすでに存在します。
refusal-app-no-host = アクセスルールはアプリのホストに適用されます。先にアプリのアドレスを入力してください。
refusal-app-secrets = { $count ->
    [0] このアプリにはシークレットがありません。
    [1] このアプリには、無効にできる以前のシークレットがありません。
   *[other] このアプリには、有効なシークレットがすでに2つあります。先に古いほうを無効にしてください。
}
refusal-group-members = { $count ->
   *[other] このグループには、まだメンバーが{ $count }人います。先にグループから外してください。
}
refusal-group-in-rule = { $target }のルールでこのグループが指定されています。先にそのルールを変更してください。
refusal-group-last = これは{ $target }を開ける最後のグループです。このグループがなくなると、承認済みの人は誰でも開けるようになってしまいます。代わりに、ルールを変更または削除してください。
refusal-token-scope-unknown = スコープは profile、sessions、admin、settings、activity です。
refusal-token-scope-missing = スコープを1つ以上選択してください。
refusal-token-scope-role = スコープ { $scope } のトークンに必要なロールが、このアカウントにはありません。
refusal-key-target = photos.example.com や files.example.com/dav のように、1つのアプリのアドレスを入力してください。
refusal-key-targets = 指定できる部分は{ $count }個までで、すべて同じアプリのものである必要があります。
refusal-target-character = パスに { $character } が含まれています。アプリによって解釈が異なるため、ページの名前を変更するか、上位のフォルダーを指定してください。
refusal-target-ending = 「{ $name }」の末尾がピリオドまたは空白です。これを無視するアプリがあるため、名前を変更するか、上位のフォルダーを指定してください。
refusal-key-not-accepted = { $own ->
    [true] このアプリではキーを使えません。アドレスを確認するか、管理者に許可を依頼してください。
   *[false] この対象には、keys = true のアクセスルールがありません。
}
refusal-key-no-access = このアカウントには、このアドレスへのアクセス権がありません。
refusal-key-needs-recent-proof = このアドレスでは全員に直近のログインが求められるため、キーやゲストリンクでは開けません。
refusal-key-needs-factor = { $own ->
    [true] このアプリにはパスキーまたはコードが必要です。このブラウザで一度アプリを開いてから、もう一度お試しください。
   *[false] アクセスルールに factor = 2 が設定されていますが、このアカウントには2つ目の認証要素がありません。
}
refusal-guest-link-not-accepted = { $own ->
    [true] このページではゲストリンクを使えません。アドレスを確認するか、管理者に許可を依頼してください。
   *[false] このURLのアクセスルールに passes = true がありません。
}
refusal-guest-link-destination = { $own ->
    [true] このアドレスはゲストリンクの移動先にできません。アドレスを確認するか、管理者にお問い合わせください。
   *[false] このURLにはブラウザを転送できません。URLがhttpsを使用し、そのホストとポートが web.redirect_domains に指定されている必要があります。
}
refusal-guest-link-url = https://photos.example.com/2026 のように、ページの完全なアドレスを入力してください。
refusal-target-query = この URL では、このページだけでなくほかのページも開けてしまいます。それでよい場合は、? または # とそれ以降をすべて削除してください。
refusal-guest-link-also = /assets のように、各部分をスラッシュで始めてください。
refusal-guest-link-methods = POSTやPUTなどのHTTPメソッドを指定してください。
refusal-guest-link-lifetime = ゲストリンクの有効期間は最長{ $count }日です。
refusal-guest-link-uses = 使用回数は1～{ $count }の範囲で入力してください。
refusal-token-lifetime = トークンの有効期間は、最長{ $count }日、または無効にするまでのどちらかです。
refusal-provider-unverified = { $label }からの応答を検証できませんでした。もう一度お試しください。
refusal-provider-domain = ここにログインできるのは、{ $domains }の{ $label }アカウントだけです。
refusal-provider-address = { $label }ではメールアドレスが確認済みになっていません。ここにログインできるのは{ $domains }のアドレスだけです。{ $label }でアドレスを確認するか、管理者にお問い合わせください。
refusal-provider-algorithm = { $label }の応答は、このサイトでは検証できない方式で署名されています。管理者にお知らせください。
refusal-confirm-otherwise = パスワード、コード、またはパスキーで本人確認をしてください。
refusal-provider-cancelled = { $label }でのログインはキャンセルされました。
refusal-provider-failed = { $label }でログインできませんでした。もう一度お試しください。
refusal-provider-not-connected = この{ $label }アカウントは、ここでお使いのアカウントと連携されていません。
refusal-provider-not-asked = { $label }で再ログインが求められませんでした。そちらでログアウトしてください。
refusal-provider-expired = このログインは期限切れか、別のブラウザまたはウィンドウで開始されたものです。最初からやり直してください。
refusal-provider-use-mail = 前のページに戻り、代わりにメールの送信を選んでください。
refusal-provider-use-command = サーバーで `sojourn user link { $email }` を実行すると、パスワードを設定するためのリンクが表示されます。
refusal-provider-ask-admin = パスワードを設定するためのリンクを管理者に依頼し、そのパスワードで本人確認をしてください。
refusal-provider-no-time = { $label }からはログインした日時が通知されないため、本人確認には使えません。{ $help }
refusal-provider-other-user = この連携は別のユーザーが開始したものです。最初からやり直してください。
refusal-provider-only-way = このアカウントが唯一のログイン方法です。先にパスワードを設定するか、パスキーを追加してください。
refusal-invited-needs-link = 招待が届いています。招待のリンクを開いてアカウントを作成してください。
refusal-invited-other-address = { $label }アカウント（{ $account }）のメールアドレスは、招待されたものと一致しません。アカウントを切り替えるか、ここでパスワードを設定してください。
refusal-provider-taken = このアカウントは、すでに別のユーザーが連携しています。
refusal-providers-full = 連携しているアカウントが多すぎます。先にどれかを削除してください。
refusal-directory-account = このアカウントは組織のディレクトリで管理されています。パスワード、名前、メールアドレスの変更とアカウントの削除は、ディレクトリでのみ行えます。
refusal-admins-only = このページは管理者用です。
refusal-role-lacks-permission = 現在のロールでは、この操作はできません。管理者にお問い合わせください。
refusal-account-has-role = ロールを持つアカウントを変更できるのは管理者だけです。
refusal-recovery-needs-mail = メールサーバーが設定されていないため、リンクをメールで送信できません。リンクを直接渡すよう管理者に依頼してください。
refusal-expiry-malformed = 2030-01-31 のような形式で日付を入力してください。
refusal-expiry-past = この日付は過ぎています。もっと先の日付を選ぶか、アカウントを無効にしてください。
refusal-expiry-admin = 管理者のアカウントには有効期限を設定できません。
refusal-admin-exists = 管理者はすでに存在します。
refusal-admin-has-factor = このアカウントには2つ目の認証要素がありますが、このページではその確認を行いません。`sojourn user admin` で管理者にできます。
refusal-user-ambiguous = これは、あるアカウントのIDであると同時に、別のアカウントのアドレスでもあります。
refusal-approve-disabled = このアカウントは無効になっています。先に有効にしてください。
refusal-decline-approved = このアカウントはすでに承認されています。代わりに無効にしてください。
refusal-own-account = 自分のアカウントにはこの操作を行えません。他の管理者に依頼してください。
refusal-invited-exists = このアドレスのアカウントはすでに存在します
refusal-account-disabled = このアカウントは無効になっています。先に有効にしてください
refusal-groups-full = 1人のユーザーが所属できるグループは{ $count }個までです
refusal-group-name = グループ名は、カンマを含まない1～{ $count }文字のASCII文字にしてください
refusal-group-spelling = グループ名に使えるのはASCII文字だけです。LDAPのグループは{ $name }と入力してください

refusal-email-too-long = メールアドレスが長すぎます。
refusal-email-characters = メールアドレスに使えるのは、半角の英字、数字、記号だけです。
refusal-email-at = メールアドレスには @ を1つ含めてください。
refusal-email-local-part = メールアドレスの @ より前の部分が正しくありません。
refusal-email-domain = メールアドレスの @ より後の部分が正しくありません。
refusal-mail-off = このサイトではメールを送信していません。管理者にリンクを依頼してください。
refusal-signup-by-invitation = 新規登録は招待制です。
refusal-signup-closed = 新規登録は受け付けていません。
refusal-email-verified = メールアドレスはすでに確認済みです。
refusal-link-other-account = このリンクは別のアカウント用です。先にログアウトして、そのアカウントにログインしてください。

refusal-app-code-missing = 認証アプリのコードまたは復旧コードを入力してください。
refusal-code-missing = コードを入力してください。
refusal-password-missing = パスワードを入力してください。
refusal-factor-missing = パスキー、認証アプリのコード、復旧コードのいずれかを使用してください。
refusal-factors-full = 1つのアカウントで持てるパスキーとアプリは合計{ $count }件までです。先にどれかを削除してください。
refusal-passkey-known = このパスキーはすでに登録されています。
refusal-passkey-only-way = このパスキーが唯一のログイン方法です。先に別のパスキーを追加するか、パスワードを設定してください。
refusal-factor-needed = ここでは2つ目の本人確認の方法が必要です。先に別の方法を追加してから、これを削除してください。
refusal-app-code-wrong = コードが一致しません。アプリに現在表示されているコードを入力してください。
refusal-recovery-codes-alone = 復旧コードは、なくしたスマートフォンの代わりに使うものです。先に認証アプリまたはパスキーを追加して確認してください。
refusal-factor-added-already = すでに追加されています。復旧コードが表示されるのは1回だけです。保存していない場合は、新しいコードを作成してください。
refusal-passkey-unusable = このパスキーは使用できません：{ $reason }。
refusal-passkey-unconfirmed = このパスキーは確認されていません。
refusal-code-not-pending = このコードは、最後に追加されたものと一致しません。追加した覚えがない場合は、他の人にパスワードを知られています。パスワードを変更してください。
refusal-passkey-not-pending = このパスキーは確認待ちではありません。別のパスキーを追加した覚えがない場合は、他の人にパスワードを知られています。パスワードを変更してください。
refusal-second-step-impossible = 先にパスキーまたは認証アプリを追加して確認してください。
refusal-second-step-by-app = 先に認証アプリを削除してください。
refusal-second-step-by-policy = ここでは2つ目の本人確認の方法が必要です。

## The demo pages.

demo-title = クラフトビール
demo-first-admin = このサーバーには、まだ管理者がいません。管理者になるには、サーバーの起動時に表示されたリンクを開いてください。新しいリンクが必要な場合は、次を実行します：{ $command }
demo-first-admin-command = sojourn user link you@example.com
demo-mat-title = { $count ->
   *[other] コースターに{ $count }杯のビール
}
demo-mat-ring = クラフトビール · 1セッションずつ · クラフトビール · 1セッションずつ ·
demo-in-glass = グラスの中：{ $beer }
demo-no-beer = このセッションには、まだビールがありません。
demo-pour = もう1杯注ぐ
demo-counts = どのノードが応答しても、セッションがすべてのビールを数えます。
demo-your-session = 現在のセッション
demo-signed-in = ログイン中
demo-nobody = なし
demo-beers = 表示したビール
demo-beers-unit = 杯（このセッション）
demo-session = セッション
demo-node = 応答したノード
demo-no-session = まだありません
demo-no-session-hint = ページを見るだけではセッションは作成されません。最初の1杯を注いだとき、またはログインしたときに始まります。
demo-sign-in = ログイン
demo-sign-up = 新規登録
demo-to-home = 自分のホームページへ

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
time-now = 今
time-never = なし
time-in = { $duration }後
time-two-units = { $larger }{ $smaller }
time-days = { $count ->
   *[other] { $count }日
}
time-hours = { $count ->
   *[other] { $count }時間
}
time-minutes = { $count ->
   *[other] { $count }分
}
time-seconds = { $count ->
   *[other] { $count }秒
}

## Mails. Their texts contain no tags.

mail-link-lifetime = このリンクは、{ $lifetime }以内に1回だけ使えます。
mail-link-address = ボタンが機能しない場合は、次のアドレスをコピーしてブラウザに貼り付けてください：
mail-code-lead = { $for_factor ->
    [true] または、追加を行ったブラウザで、アカウントの「セキュリティ」ページに次のコードを入力してください：
   *[false] または、コードの入力を求めているページに次のコードを入力してください：
}
mail-code-line = コード：{ $code }
mail-code-note = このコードは10分間、そのページでのみ有効です。誰にも教えないでください。
mail-help = お問い合わせ：{ $contact }

mail-test-subject = { $name }からのテストメール
mail-test-lead = リクエストされたテストメールです。このメールが届いたので、{ $name }は入力された設定でメールを送信できます。
mail-test-button = { $name }を開く

mail-sign-up-subject = { $name }のアカウントを作成してください
mail-sign-up-lead = { $name }のアカウントを作成するには、次のリンクを開いてください：
mail-sign-up-button = アカウントを作成
mail-sign-up-note = アカウントをリクエストした覚えがない場合は、このメールを無視してください。アカウントは作成されません。

mail-address-taken-subject = { $name }のアカウントはすでにあります
mail-address-taken-event = 誰かがこのメールアドレスを{ $name }のアカウントに使おうとしました。このアドレスにはすでにアカウントがあり、何も変更されていません。
mail-address-taken-lead = ご自身の操作である場合は、こちらからログインしてください：
mail-address-taken-button = ログイン
mail-address-taken-note = パスワードを忘れた場合は、リンク先で新しいパスワードを設定できます。心当たりがない場合は、このメールを無視してください。

mail-verify-email-subject = { $name }で使うメールアドレスを確認してください
mail-verify-email-lead = ご自身のメールアドレスであることを確認するには、{ $name }にログインしているブラウザで次のリンクを開いてください：
mail-verify-email-button = アドレスを確認
mail-verify-email-effect = アカウントを変更中の場合は、本人確認も兼ねます。
mail-verify-email-note = リクエストした覚えがない場合は、リンクを開かないでください。{ $name }のアカウントをお持ちの場合、ログインしたままのブラウザを誰かが使っている可能性があります。そのブラウザでログアウトしてください。

mail-recover-subject = { $name }の新しいパスワードを設定してください
mail-recover-lead = { $name }のアカウントの新しいパスワードを設定するには、次のリンクを開いてください：
mail-recover-button = 新しいパスワードを設定
mail-recover-effect = 新しいパスワードを設定すると、すべての場所からログアウトされます。また、パスキーと認証アプリは、その際の確認に使うものを除いて削除されます。ただし、一部のアプリではログイン状態が続く場合があります。
mail-recover-note = リクエストした覚えがない場合は、このメールを無視してください。パスワードは変更されません。
mail-recover-at-provider = 別のサービスのアカウントでログインしているため、このアカウントにはパスワードがありません。そのアカウントを使用できなくなった場合は、ヘルプデスクにお問い合わせください。こちらからログインしてください。
mail-recover-in-directory = パスワードは組織のディレクトリでのみ変更できます。ディレクトリで変更するか、ヘルプデスクにお問い合わせください。その後、こちらからログインしてください。

mail-no-account-subject = { $name }にアカウントがありません
mail-no-account-event = 誰かが{ $name }で新しいパスワードをリクエストしましたが、このメールアドレスの有効なアカウントはありません。
mail-no-account-lead = ご自身の操作である場合は、別のアドレスで登録した可能性があります。そのアドレスでもう一度お試しください：
mail-no-account-button = 別のアドレスで試す
mail-no-account-note = 心当たりがない場合は、このメールを無視してください。

mail-invite-subject = { $name }へのご招待
mail-invite-lead = { $name }の管理者から、アカウント作成の招待が届きました。次のリンクを開いてください：
mail-invited-lead = { $name }に招待されていますが、アカウントはまだありません。作成するには、招待のリンクを開いてください。見つからない場合は、管理者に新しい招待を依頼してください。その後、こちらからログインできます：
mail-invite-button = 招待を受ける
mail-invite-note = { $name }に心当たりがない場合は、このメールを無視してください。

mail-allow-email-subject = { $name }のメールアドレスの変更を許可してください
mail-allow-email-event = { $name }のアカウントにログインしている人が、メールアドレスを変更しようとしています。
mail-allow-email-lead = ご本人の場合は、同じブラウザでこのリンクを開いてください：
mail-allow-email-note = 心当たりがない場合は、他の人がパスワードを知っています。すぐにパスワードを変更し、このリンクは誰にも渡さないでください。

mail-change-email-subject = { $name }で使う新しいメールアドレスを確認してください
mail-change-email-lead = このメールアドレスを{ $name }のアカウントで使うには、ログインしているブラウザで次のリンクを開いてください：
mail-change-email-button = 新しいアドレスを確認
mail-change-email-effect = 確認が済むまでは、以前のアドレスが引き続き使われます。
mail-change-email-note = { $name }のアカウントをお持ちでない場合は、このメールを無視してください。

mail-email-changed-subject = { $name }のアカウントのメールアドレスが変更されました
mail-email-changed-event = { $name }のアカウントのメールアドレスが変更されました。このメールは、変更前と変更後の両方のアドレスにお送りしています。
mail-email-changed-lead = ご自身の操作である場合、対応は不要です。アカウントはこちらから確認できます：
mail-email-changed-button = アカウントを開く
mail-email-changed-note = 心当たりがない場合は、他の人がアカウントにアクセスできる状態です。すぐに{ $name }の管理者に連絡してください。

mail-new-device-subject = { $name }のアカウントに新しいログインがありました
mail-new-device-event = 誰かが新しいブラウザまたはデバイスから{ $name }のアカウントにログインしました。
mail-new-device-lead = ご自身の操作である場合、対応は不要です。心当たりがない場合は、こちらでそのセッションを終了し、パスワードを変更してください：
mail-new-device-button = セッションを確認

mail-new-factor = { $is_passkey ->
    [true] { $name }のアカウントにパスキーが追加されました。
   *[false] { $name }のアカウントに認証アプリが追加されました。
}
mail-new-factor-on-device = { $is_passkey ->
    [true] { $system }の{ $browser }から、{ $name }のアカウントにパスキーが追加されました。
   *[false] { $system }の{ $browser }から、{ $name }のアカウントに認証アプリが追加されました。
}

mail-factor-added-subject = { $name }のアカウントに新しいログイン方法が追加されました
mail-factor-added-event = { $name }のアカウントに、認証アプリ、パスキー、または外部アカウントが追加されました。
mail-provider-connected = { $name }のアカウントに外部アカウントが連携されました。今後はそのアカウントでログインできます。
mail-factor-added-lead = 心当たりがない場合は、こちらで削除し、パスワードを変更してください：
mail-factor-added-button = アカウントを確認

mail-new-codes-subject = { $name }の新しい復旧コード
mail-new-codes-event = { $name }のアカウントで新しい復旧コードが作成されました。以前のコードは使えなくなりました。

mail-factor-removed-subject = { $name }のアカウントからログイン方法が削除されました
mail-factor-removed-event = { $name }のアカウントから認証アプリ、パスキー、または外部アカウントが削除されたか、2段階認証がオフにされました。
mail-factor-removed-lead = ご自身の操作ではなく、管理者に依頼してもいない場合は、こちらでパスワードを変更してください：
mail-factor-removed-button = アカウントを確認

mail-removed-passkeys = アカウントから削除されたパスキーの数：{ $count }
mail-removed-app = アカウントから認証アプリが削除されました。
mail-removed-codes = 復旧コードは削除され、使えなくなりました。
mail-removed-providers = 連携が解除された外部アカウントの数：{ $count }
mail-removed-tokens = トークン、キー、ゲストリンクは取り消されました。
mail-second-step-off = 2段階認証がオフになりました。
mail-second-step-off-subject = { $name }の2段階認証がオフになりました

mail-confirm-factor-subject = { $name }の新しいパスキーまたはアプリを確認してください
mail-confirm-known-factor-subject = { $is_passkey ->
    [true] { $name }の新しいパスキーを確認してください
   *[false] { $name }の新しい認証アプリを確認してください
}
mail-confirm-factor-event = { $name }のアカウントに、認証アプリまたはパスキーが追加されました。
mail-confirm-factor-lead = 確認して初めて、2つ目の認証要素として有効になり、パスワードを変更しても残るようになります：
mail-confirm-factor-button = 確認する
mail-confirm-factor-note = 何も追加した覚えがない場合は、リンクを開かないでください。他の人にパスワードを知られています。すぐにパスワードを変更してください。

mail-password-changed-subject = { $name }のパスワードが変更されました
mail-password-changed-event = { $name }のアカウントのパスワードが変更されました。
mail-password-changed-lead = 心当たりがない場合は、すぐにこちらで新しいパスワードを設定してください：
mail-password-changed-button = 新しいパスワードを設定

mail-recovery-code-used-subject = { $name }で復旧コードが使用されました
mail-recovery-code-used-event = 誰かが復旧コードを使って{ $name }のアカウントにログインしました。各コードは1回だけ使えます。
mail-recovery-code-used-lead = 心当たりがない場合は、こちらでパスワードを変更し、新しいコードを作成してください：
mail-recovery-code-used-button = アカウントを確認

mail-approved-subject = { $name }のアカウントが承認されました
mail-approved-lead = 管理者が{ $name }のアカウントを承認しました。すぐにご利用いただけます：
mail-approved-button = 続行

mail-token-added-subject = { $name }のアカウントで新しいトークンが作成されました
mail-token-added-event = { $name }のアカウントで、トークン、キー、またはゲストリンクが作成されました。これを使うと、プログラムやゲストがパスワードなしでアクセスできます。
mail-token-added-lead = 心当たりがない場合は、こちらで「終了」を選んで無効にし、パスワードを変更してください：
mail-token-added-button = トークンを確認

mail-welcome-subject = { $name }へのご招待
mail-welcome-lead = { $name }の管理者が、ご利用いただくアカウントを作成しました。パスワードを設定するには、次のリンクを開いてください：
mail-welcome-button = パスワードを設定
mail-welcome-note = { $name }に心当たりがない場合は、このメールを無視してください。

mail-people-wait-subject = { $name }に承認待ちのユーザーがいます
mail-people-wait-lead = { $name }に新規登録したユーザーがいます。承認されるまで、どのアプリも開けません。こちらで承認または却下してください：
mail-people-wait-button = 承認待ちのユーザーを見る
mail-people-wait-note = このメールは管理者の方に、最大で1日1回お送りしています。

mail-moved-subject = { $name }のアカウントの準備ができました
mail-moved-lead = 管理者がアカウントを{ $name }に移行しました。このメールアドレスと、これまでのパスワードでログインしてください：
mail-moved-button = ログイン
mail-moved-note = パスワードを忘れた場合は、リンク先で新しいパスワードを設定できます。

## The device flow: people sign in to a command line or a television by typing its code here.

device-flow-title = 別のデバイスでログイン
device-flow-lead = プログラムまたはデバイスに表示されているコードを入力してください。
device-flow-wrong-code = コードが正しくないか、有効期限が切れているか、すでに使用されています。コードを確認するか、デバイスで最初からやり直してください。
device-flow-heading = 別のデバイスで{ $app }にログインしますか？
device-flow-host = { $app }は、<strong>{ $host }</strong>をご本人の名義で利用できるようになります。
device-flow-address = このリクエストはIPアドレス<strong>{ $address }</strong>から送信されました。
device-flow-other-address = お使いのブラウザのIPアドレス（{ $address }）とは異なります。デバイスが別の場所にある可能性があります。
device-flow-warning = <strong>たった今ご自身がこのログインを始めた場合にのみ許可してください。</strong>誰かから送られてきたコードの場合、その人があなたとしてアクセスできるようになります。
device-flow-outside-network = そのデバイスのネットワークからは{ $app }を使用できません。
device-flow-cancel = このログインをキャンセル
device-flow-allowed-title = ログインを許可しました
device-flow-allowed-text = このページを閉じて、{ $app }に戻ってください。
device-flow-denied-title = ログインを拒否しました
device-flow-denied-text = このリクエストで{ $app }にアクセスが許可されることはありません。このページは閉じてかまいません。

## AI agents: programs such as Claude or Cursor that use a service in a person's name.

agent-consent-title = AIエージェントの許可
agent-consent-heading = AIエージェントに{ $service }の使用を許可しますか？
agent-consent-lead = エージェントは、そのサービスをご本人の名義で操作します。現在<strong>{ $email }</strong>でログインしています。
agent-consent-service = サービス
agent-consent-service-hint = このアドレスの配下にあるアドレスも含まれます。
agent-consent-destination = アクセス権の付与先
agent-on-device = このデバイス上のプログラム
agent-consent-name = エージェントが名乗っている名前
agent-consent-name-hint = この名前は誰も検証していません。
agent-unnamed = 名前のないエージェント
agent-consent-device-warning = このデバイス上のどのプログラムでも、この名前を名乗れます。たった今ご自身でエージェントに接続を指示した場合にのみ許可してください。
agent-consent-host-warning = たった今ご自身で{ $host }のエージェントに接続を指示した場合にのみ許可してください。
agent-consent-duration = エージェントのアクセス権は、ご本人がログアウトした後も続きます。<apps>連携中のアプリ</apps>でいつでも取り消せます。

agent-refused-title = このエージェントは接続できません
agent-refused-request = 移動元のエージェントから、受け付けられないリクエストが送られました。もう一度接続を試すか、管理者にお知らせください。
agent-refused-callback = エージェントはアクセス権の送信先に { $callback } を指定していますが、ここでは許可されていません。このエージェントを信頼できる場合は、管理者に許可を依頼してください。
agent-refused-max-age = { $service }では、定期的に本人確認が求められます。エージェントは本人確認ができないため、このサービスを使用できません。

agent-list-title = AIエージェント
agent-list-hint = これらのエージェントは、ご本人がログアウトしている間も、それぞれ1つのサービスをご本人の名義で使用できます。名前はエージェントが自分で付けたものです。
agent-list-service = { $service } を使用できます
agent-list-allowed-host = { $date }に{ $host }に対して許可
agent-list-allowed-device = { $date }にデバイス上のプログラムに対して許可
agent-revoke = 取り消す
agent-revoke-label = { $name }の { $service } へのアクセス権を取り消す
agent-revoked = エージェントはアクセスできなくなりました。

## Choosing a language.

language-label = 言語
language-switch = 言語を変更：{ $language }
language-hint = ページとメールでこの言語が使われます。ログイン先のアプリも、この言語を使用できます。
language-automatic = ブラウザと同じ
language-save = 言語を保存
language-saved = 言語を保存しました。
language-unknown = この言語はここでは使用できません。
language-scope = 使用言語
passkey-unnamed = パスキー
