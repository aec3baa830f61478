### Turkish. Machine-translated from en.ftl; no native speaker has reviewed it.
### To correct a text, edit it here and open a pull request, or replace it in your own cluster: docs/users/branding.md#replace-a-text.
### Address: “siz”; no suffix on a placeholder. Terms: oturum açma, oturumu kapatma, şifre, geçiş anahtarı (passkey), iki adımlı doğrulama, kimlik doğrulayıcı uygulama, kurtarma kodu, belirteç (token), uygulama anahtarı (key), misafir bağlantısı, sonlandırma (end), doğrulama (confirm), onay (approval), yönetici.

## What several pages share: the frame, fields and buttons.

common-password-hint = En az { $count } karakter. En önemlisi uzunluktur: yalnızca sizin bir araya getireceğiniz birkaç kelime kullanın.
common-or = { $first } veya { $second }

common-skip = İçeriğe geç
common-menu-of = { $name } menüsü
common-menu-main = Ana menü
common-menu-home = Ana sayfa
common-menu-apps = Uygulamalar
common-menu-account = Hesap
common-menu-admin = Yönetim
common-menu-sign-out = Oturumu kapat
common-privacy = Gizlilik
common-terms = Şartlar
common-maker = Sojourn
common-get-help = Yardım alın
common-optional = isteğe bağlı
common-show-password = Şifreyi göster
common-first-name = Ad
common-last-name = Soyadı
common-username = Kullanıcı adı
common-username-hint = Hizmetlerde görünür ve bununla oturum açabilirsiniz. En fazla 20 karakter: harf, rakam, nokta, - ve _.
common-code = Kod
common-continue-with = { $provider } ile devam et
common-copied = Kopyalandı
common-copy = Kopyala
common-copy-all = Tümünü kopyala
common-no-passkey = { $create ->
    [true] Geçiş anahtarı eklenmedi. Tekrar deneyin veya başka bir yöntem kullanın.
   *[false] Geçiş anahtarı kullanılmadı. Tekrar deneyin veya başka bir yöntem kullanın.
}
common-action = İşlem
common-session = Oturum
common-session-expires = Bitmesine kalan süre
common-session-seconds = { $count ->
    [one] saniye
   *[other] saniye
}
common-session-time-left = Kalan süre
common-session-ends = { $fixed ->
    [true] Oturum, kullansanız bile { $duration } sonra sona erer.
   *[false] Oturum, kullanmazsanız { $duration } sonra sona erer.
}
common-device = { $system } üzerinde { $browser }
common-device-unknown = Bilinmeyen tarayıcı
common-session-times = { $begun } tarihinde oturum açıldı. Oturum { $ends } sona erecek.
common-session-end = { $address } adresindeki { $device } oturumunu sonlandır
common-end = Sonlandır

## Signing in and out.

signin-title = Oturum aç
signin-to-service = <strong>{ $service }</strong> hizmetine devam etmek için
signin-email = E-posta adresi
signin-email-or-username = E-posta adresi veya kullanıcı adı
signin-password = Şifre
signin-remember = Bu cihazda oturumum açık kalsın
signin-with-passkey = Geçiş anahtarıyla oturum aç
signin-forgot = Oturum açamıyor musunuz?
signin-ask-admin = Oturum açamıyor musunuz? Bir yönetici, yeni şifre belirlemeniz için size bağlantı verebilir.
signin-new-here = Hesabınız yok mu? <signup>Kaydolun</signup>
signin-back = Oturum açma sayfasına dön
signin-no-match = { $has_usernames ->
    [true] Kullanıcı adı ve şifre eşleşmiyor. İkisini de kontrol edin veya yeni bir şifre belirleyin.
   *[false] E-posta ve şifre eşleşmiyor. İkisini de kontrol edin veya yeni bir şifre belirleyin.
}
signin-passkey-refused = Bu geçiş anahtarı kabul edilmedi. Hesabınızdan kaldırılmış olabilir. Tekrar deneyin veya şifrenizle oturum açın.
signin-directory-down = Kuruluşunuzun dizinine şu anda ulaşılamıyor. Hesabınız oradan geliyorsa daha sonra tekrar deneyin.
signin-directory-password-expired = Bu şifre geçici veya süresi dolmuş. Şifrenizi kuruluşunuzun dizininde değiştirin veya yardım masasına başvurun. Ardından yeni şifreyle oturum açın.
signin-directory-restricted = Kuruluşunuz bu hesapla yalnızca belirli saatlerde veya belirli bilgisayarlarda oturum açılmasına izin veriyor. Yardım masasına başvurun.
signin-passkey-unconfirmed = Bu geçiş anahtarı henüz doğrulanmadı. Başka bir yöntemle oturum açın, ardından ilgili e-postadaki bağlantıyı açın.
signin-provider-unproved = { $provider }, e-posta adresinizi doğrulamıyor.
signin-connect-provider = { $can_sign_up ->
    [true] { $provider } hesabınızı ({ $account }) bağlamak için burada bir kez oturum açın veya kaydolun.
   *[false] { $provider } hesabınızı ({ $account }) bağlamak için burada bir kez oturum açın.
}
signin-notice-password-set = Şifreniz belirlendi. Bu şifreyle oturum açın.
signin-notice-second-step = Şifreniz belirlendi. Bu şifreyle oturum açın, ardından geçiş anahtarınızı, uygulamanızı veya bir kurtarma kodunu kullanın.
signin-notice-account-created = Hesabınız oluşturuldu. Artık oturum açabilirsiniz.
signin-notice-expired = Oturum açma çok uzun sürdü. Lütfen baştan başlayın.
signin-notice-link-shortened = Bağlantınız saklanamayacak kadar uzun. Oturum açtıktan sonra bağlantıyı tekrar açın.
signin-for-link = E-postanızdaki bağlantıyla devam etmek için oturum açın.
signin-for-new-email = Yeni e-posta adresinizi doğrulamak için eski adresinizle oturum açın. Yeni adres ancak bundan sonra çalışır.
signin-cookies-blocked = Tarayıcınız çerezi saklamadığı için oturumunuz açılmadı. Bu site için çerezlere izin verin, siteyi { $url } adresinden açın ve tekrar oturum açın.
signin-cookie-domain-refused = Tarayıcınız { $domain } çerezini reddettiği için oturumunuz açılmadı. { $url } adresinde oturum açın. Zaten bu adresteyseniz site yetkililerine bildirin: tarayıcılar sitenin sessions.domain ayarını kabul etmiyor.

signout-title = Oturumu kapat
signout-question = Oturum kapatılsın mı?
signout-asked-by = { $app }, oturumunuzun kapatılmasını istedi.
signout-as = { $email } olarak oturum açtınız. Oturumu kapattığınızda, bu oturumu paylaşan hizmetlerdeki oturumunuz da sona erer.
signout-guest = Bu işlem, bu tarayıcının oturumunu sonlandırır.
signout-stay = Oturumum açık kalsın
signout-cancel = İptal

## Signing up, forgotten passwords, and the pages that links in mails open.

signup-title = Kaydol
signup-have-account = Hesabınız var mı? <signin>Oturum açın</signin>
signup-needs-approval = Yeni hesabınızı kullanabilmeniz için bir yöneticinin onaylaması gerekir.
signup-enter-address = Adresinizi girin. Hesabınızı oluşturmanız için size bir e-posta göndereceğiz.
signup-closed-title = Kayıtlar kapalı
signup-closed-why = Burada yalnızca yöneticiler hesap oluşturabilir. Hesaba ihtiyacınız varsa bir yöneticiye başvurun.
signup-closed-home = Ana sayfaya git
signup-create-title = Hesabınızı oluşturun
signup-invited-title = { $name } sizi davet ediyor
signup-link-sent = Devam etmek için bu adrese gönderdiğimiz bağlantıyı açın.
signup-for = <strong>{ $email }</strong> için
signup-create = Hesabı oluştur
signup-with-passkey = Şifre yerine geçiş anahtarı kullan
signup-first-name-missing = Lütfen tüm alanları doldurun.

waiting-title = Onay bekleniyor
waiting-for-service = { $email } hesabınız hazır. { $service } hizmetini açabilmeniz için bir { $name } yöneticisinin hesabınızı onaylaması gerekir.
waiting-for-apps = { $email } hesabınız hazır. Uygulamaları açabilmeniz için bir { $name } yöneticisinin hesabınızı onaylaması gerekir.
waiting-mail = Onaylandığında bir e-posta alacaksınız.
waiting-support = Sorularınız için: <support>{ $label }</support>
waiting-check = Tekrar kontrol et
waiting-account = Hesabınız

enter-title = Bir adım daha
enter-needs-factor = Bu sayfa için geçiş anahtarı veya kimlik doğrulayıcı uygulamadan bir kod gerekir.
enter-needs-factor-for = Bu { $service } sayfası için geçiş anahtarı veya kimlik doğrulayıcı uygulamadan bir kod gerekir.
enter-add-factor = { $email } hesabınızda henüz ikisi de yok. Birini ekleyip devam edin.
enter-unconfirmed = Birini eklediniz ancak henüz doğrulamadınız. { $email } adresine gönderdiğimiz e-postadaki bağlantıyı açın.
enter-bad-link = Bu bağlantıdaki { $name } değeri geçersiz. İstediğiniz sayfayı tekrar açın.
enter-to-security = Oturum açma yöntemlerine git

ask-verify-title = Adresinizi doğrulayın
ask-verify-why = Adresin size ait olduğunu kanıtlamanız için size bir e-posta göndereceğiz.
ask-recover-why = Şifrenizi mi unuttunuz? Yenisini belirlemeniz için size bir e-posta göndereceğiz.
ask-recover-no-mail = Geçiş anahtarınızı veya telefonunuzu kaybetmiş olsanız da bir yönetici, yeni şifre belirlemeniz için size bağlantı verebilir.
ask-no-mail = Bir yönetici bunu sizin için yapabilir.
ask-send = E-postayı gönder

code-title = Gelen kutunuzu kontrol edin
code-sent = { $purpose ->
    [sign_up] Hesabınızı oluşturmanız için <strong>{ $email }</strong> adresine bir e-posta gönderdik.
    [recover] Yeni bir şifre belirlemeniz için <strong>{ $email }</strong> adresine bir e-posta gönderdik.
    [change_email] Yeni adresiniz olarak kaydetmek için <strong>{ $email }</strong> adresine bir e-posta gönderdik.
    [confirm_factor] Yeni geçiş anahtarınızı veya uygulamanızı doğrulamanız için <strong>{ $email }</strong> adresine bir e-posta gönderdik.
   *[verify_email] Kimliğinizi doğrulamanız için <strong>{ $email }</strong> adresine bir e-posta gönderdik.
}
code-sent-by-username = Kullanıcı adı <strong>{ $name }</strong> olan bir hesap varsa, yeni şifre belirlenmesi için bu hesabın adresine bir e-posta gönderdik.
code-label = E-postadaki kod
code-instead-of-link = Veya e-postadaki kodu girin
code-hint = { $digits } haneli. E-postada kod yoksa içindeki bağlantıyı açın.
code-continue = Devam et
code-open-link = Devam etmek için e-postadaki bağlantıyı açın.
code-delay = Birkaç dakika sürebilir. Spam klasörüne de bakın.
code-send-again = Tekrar gönder
code-wrong-address = Adres yanlış mı? <again>Tekrar girin</again>
code-wrong-username = Kullanıcı adı yanlış mı? <again>Tekrar girin</again>
code-not-now = Şimdi değil
code-malformed = E-postadaki { $digits } haneli kodu girin.
code-wrong = Bu kod yanlış. En son e-postadaki kodu kullanın veya içindeki bağlantıyı açın.
code-expired = Bu kod artık çalışmıyor: kodlar on dakika boyunca ve yalnızca istendikleri tarayıcıda geçerlidir. E-postadaki bağlantıyı açın veya yenisini isteyin.
code-used-up = Bu kod çok fazla denendi. E-postadaki bağlantıyı açın veya yenisini isteyin.
code-links-only = Çok fazla yanlış kod girildi. Bunun yerine e-postadaki bağlantıyı açın.
code-unknown = Bu tarayıcı bir kod beklemiyor. E-posta istediyseniz içindeki bağlantıyı açın.
code-done-title = Bu adım tamamlandı
code-done = <strong>{ $email }</strong> adresine gönderilen e-postadaki bağlantı veya kod kullanıldı.
code-done-sign-in = Bu tarayıcıda devam etmek için oturum açın.

link-confirm-title = { $purpose ->
    [change_email] Adresinizi değiştirin
   *[verify_email] Adresinizi doğrulayın
}
link-confirm-why = { $purpose ->
    [change_email] Bundan sonra bu adresle oturum açacaksınız.
   *[verify_email] Bu adres size ait. Hesabınızda değişiklik yapıyorsanız bu işlem kimliğinizi de doğrular. E-postayı siz istemediyseniz bu sayfadan ayrılın: bu tarayıcıyı başka biri kullanmış olabilir.
}
link-confirm-button = { $purpose ->
    [change_email] Adresi değiştir
   *[verify_email] Adresi doğrula
}
link-invalid-title = Bu bağlantı çalışmıyor
link-invalid-factor = Bağlantı daha önce kullanılmış ya da doğruladığı geçiş anahtarı veya uygulama kaldırılmış veya yenisiyle değiştirilmiş.
link-invalid-factor-next = Mevcut yöntemlerinizi Güvenlik sayfanızda görebilirsiniz.
link-invalid-security = Güvenlik sayfasını aç
link-invalid-why = Bağlantı daha önce kullanılmış veya süresi dolmuş. Yerini daha yeni bir bağlantı almış olabilir.
link-invalid-ask-again = Yenisini isteyin. Bu bağlantıyı daha önce kullandıysanız oturum açmanız yeterli.
link-invalid-next = Hesabınız varsa oturum açın: her şey tamamlanmış olabilir. Yeni bir bağlantı için bu bağlantıyı aldığınız adımı tekrarlayın veya sizi davet eden kişiye başvurun.
link-invalid-new = Yeni bağlantı al
link-other-title = Bu bağlantı başka bir hesaba ait
link-other-as = <strong>{ $email }</strong> olarak oturum açtınız.
link-other-next = Oturumu kapatın, ardından bu bağlantının ait olduğu hesapta oturum açın. Bağlantı geçerli kalır.

link-password-title = Şifre belirleyin
link-password-effect = { $has_second_factor ->
    [true] Bu bağlantı bir kez kullanılabilir. Bu hesabın diğer tüm oturumlarını ve tüm belirteçlerini sonlandırır. Ardından yeni şifreyle oturum açın ve geçiş anahtarınızı, uygulamanızı veya bir kurtarma kodunu kullanın.
   *[false] Bu bağlantı bir kez kullanılabilir. Bu hesabın diğer tüm oturumlarını ve tüm belirteçlerini sonlandırır. Ardından burada oturumunuz açılır.
}
link-password-button = Şifreyi belirle
link-admin-title = İlk yöneticiyi oluşturun
link-admin-why = Henüz yönetici yok. Bu hesap ilk yönetici olacak.
link-admin-has-account = Daha önce kaydolduysanız hesabınızın adresini ve şifresini girin.
link-admin-once = Bu bağlantı bir kez ve yalnızca hiç yönetici yokken kullanılabilir.
link-admin-own-password = Hesabınızın şifresi
link-admin-become = Yönetici ol
link-admin-create = Yönetici hesabını oluştur
link-admin-other-password = Bu adresin, şifresi farklı olan bir hesabı zaten var.

recover-title = Yeni şifre belirleyin
recover-first-title = Şifrenizi seçin
recover-welcome = { $name } sitesine hoş geldiniz
recover-first-for = <strong>{ $email }</strong> için bir şifre seçin
recover-effect = { $keeps_factor ->
    [true] Bu işlem diğer tüm oturumları sonlandırır; erişim belirteçlerini, geçiş anahtarlarını ve kimlik doğrulayıcı uygulamaları kaldırır. Yalnızca burada kullandığınız yöntem korunur. Kaldırılanları daha sonra tekrar ekleyebilirsiniz. Ancak bazı uygulamalarda oturumunuz açık kalabilir.
   *[false] Bu işlem diğer tüm oturumları sonlandırır; erişim belirteçlerini, geçiş anahtarlarını ve kimlik doğrulayıcı uygulamaları kaldırır. Bunları daha sonra tekrar ekleyebilirsiniz. Ancak bazı uygulamalarda oturumunuz açık kalabilir.
}
recover-codes-kept = Burada birini kullanmadığınız sürece kurtarma kodlarınız geçerli kalır. Kullanırsanız tüm geçiş anahtarlarınız, uygulamanız ve kalan kodlar kaldırılır, iki adımlı doğrulama kapatılır.
recover-codes-removed = Kurtarma kodlarınız da kaldırılır.
recover-new-password = Yeni şifre
recover-code = Kod
recover-code-hint = Kimlik doğrulayıcı uygulamanızdaki kod veya kurtarma kodlarınızdan biri.
recover-button = Şifreyi belirle
recover-with-passkey = Şifreyi geçiş anahtarıyla belirle
recover-use-code = Bunun yerine kod kullan
recover-use-passkey = Kod yerine geçiş anahtarı kullan
recover-lost-all = Cihazınızı ve kodlarınızı mı kaybettiniz? Bir yönetici iki adımlı doğrulamayı sıfırlayabilir.

## The second step of a sign-in, and confirming that it is you.

passkey-use = Geçiş anahtarını kullan
passkey-needs-script = Geçiş anahtarları için JavaScript gerekir, ancak bu tarayıcıda kapalı.
passkey-known = Bu cihazda size ait bir geçiş anahtarı zaten var.
factor-not-now = Şimdi değil

second-step-service = <strong>{ $service }</strong> hizmetine devam etmek için
second-step-app-code = Kimlik doğrulayıcı uygulamanızdaki kod
second-step-recovery-code = Kurtarma kodu
second-step-recovery-hint = Bu kodları iki adımlı doğrulamayı kurarken kaydetmiştiniz. Her biri bir kez kullanılabilir.
second-step-passkey = Bu hesabın bir geçiş anahtarı var. Cihazınız parmak izinizi, yüzünüzü veya cihazın PIN kodunu isteyecek.
second-step-use-app = Kimlik doğrulayıcı uygulamayı kullan
second-step-no-codes = Kodunuz kalmadı mı? Bir yönetici iki adımlı doğrulamayı sıfırlayabilir.
second-step-lost = Cihazınızı mı kaybettiniz? <recovery>Kurtarma kodu kullanın</recovery>
second-step-lost-without-codes = Cihazınızı mı kaybettiniz? Bir yönetici iki adımlı doğrulamayı sıfırlayabilir.
second-step-wrong-passkey = Bu geçiş anahtarı kabul edilmedi. Tekrar deneyin veya başka bir yöntem kullanın.
second-step-wrong-app-code = Bu kod yanlış veya daha önce kullanılmış. Uygulama 30 saniyede bir yeni kod gösterir.
second-step-wrong-recovery-code = Bu kurtarma kodu yanlış veya daha önce kullanılmış. Her kod bir kez kullanılabilir.

confirm-title = Kimliğinizi doğrulayın
confirm-to-continue = Devam etmek için kimliğinizi doğrulayın
confirm-to-continue-to = { $service } hizmetine devam etmek için kimliğinizi doğrulayın
confirm-to-change-email = E-posta adresinizi değiştirmek için kimliğinizi doğrulayın
confirm-to-set-password = Yeni şifre belirlemek için kimliğinizi doğrulayın
confirm-to-delete-account = Hesabınızı silmek için kimliğinizi doğrulayın
confirm-to-add-app = Kimlik doğrulayıcı uygulama eklemek için kimliğinizi doğrulayın
confirm-to-add-passkey = Geçiş anahtarı eklemek için kimliğinizi doğrulayın
confirm-to-remove-app = Kimlik doğrulayıcı uygulamanızı kaldırmak için kimliğinizi doğrulayın
confirm-to-remove-passkey = “{ $name }” geçiş anahtarını kaldırmak için kimliğinizi doğrulayın
confirm-to-remove-lost = Kaybettiğiniz yöntemi kaldırmak için kimliğinizi doğrulayın
confirm-to-make-codes = Yeni kurtarma kodları oluşturmak için kimliğinizi doğrulayın
confirm-to-choose-second-step = { $demanded ->
    [true] İki adımlı doğrulamayı açmak için kimliğinizi doğrulayın
   *[false] İki adımlı doğrulamayı kapatmak için kimliğinizi doğrulayın
}
confirm-to-connect = Harici bir hesap bağlamak için kimliğinizi doğrulayın
confirm-to-disconnect = { $provider } hesabınızın bağlantısını kesmek için kimliğinizi doğrulayın
confirm-to-make-token = Belirteç oluşturmak için kimliğinizi doğrulayın
confirm-to-make-key = Uygulama anahtarı oluşturmak için kimliğinizi doğrulayın
confirm-to-make-guest-link = Misafir bağlantısı oluşturmak için kimliğinizi doğrulayın
confirm-to-end-key = “{ $name }” uygulama anahtarını sonlandırmak için kimliğinizi doğrulayın
confirm-to-end-guest-link = “{ $name }” misafir bağlantısını sonlandırmak için kimliğinizi doğrulayın
confirm-to-end-token = “{ $name }” belirtecini sonlandırmak için kimliğinizi doğrulayın
confirm-to-invite = Birini davet etmek için kimliğinizi doğrulayın
confirm-to-withdraw = Daveti geri çekmek için kimliğinizi doğrulayın
confirm-to-change-group = Grubu değiştirmek için kimliğinizi doğrulayın
confirm-to-change-app = Uygulamayı değiştirmek için kimliğinizi doğrulayın
confirm-to-change-access = Erişim kurallarını değiştirmek için kimliğinizi doğrulayın
confirm-to-change-settings = Ayarları değiştirmek için kimliğinizi doğrulayın
confirm-to-approve = { $email } hesabını onaylamak için kimliğinizi doğrulayın
confirm-to-disable = { $email } hesabını devre dışı bırakmak için kimliğinizi doğrulayın
confirm-to-enable = { $email } hesabını etkinleştirmek için kimliğinizi doğrulayın
confirm-to-make-admin = { $email } hesabını yönetici yapmak için kimliğinizi doğrulayın
confirm-to-remove-admin = { $email } hesabının yönetici rolünü kaldırmak için kimliğinizi doğrulayın
confirm-to-reset-factors = { $email } hesabının geçiş anahtarlarını, uygulamasını ve kodlarını kaldırmak için kimliğinizi doğrulayın
confirm-to-sign-out-user = { $email } hesabının oturumlarını kapatmak için kimliğinizi doğrulayın
confirm-to-recover-user = { $email } kullanıcısının yeni şifre belirlemesine izin vermek için kimliğinizi doğrulayın
confirm-to-delete-user = { $email } hesabını silmek için kimliğinizi doğrulayın
confirm-to-set-groups = { $email } hesabının gruplarını değiştirmek için kimliğinizi doğrulayın
confirm-to-change-user = { $email } hesabında değişiklik yapmak için kimliğinizi doğrulayın
confirm-why = Bu adım, tarayıcınızı başka biri kullanırsa { $email } hesabını korur.
confirm-code = Kimlik doğrulayıcı uygulamanızdaki kod veya bir kurtarma kodu
confirm-password = Şifre
confirm-continue = Devam et
confirm-with-provider = { $provider } ile devam et
confirm-by-mail = { $email } adresine gönderilecek bir bağlantıyla da doğrulayabilirsiniz.
confirm-send-mail = E-postayı gönder
confirm-use-code = Kodla doğrula
confirm-mailed = { $email } adresine bir e-posta gönderdik. İçindeki bağlantıyı bu tarayıcıda açın, ardından buradan devam edin.
confirm-no-password = Bu hesabın henüz şifresi yok. Bir yöneticinin vereceği bağlantıyla şifre belirleyin ve kimliğinizi bu şifreyle doğrulayın.
confirm-no-password-command = Sunucuda şu komut bağlantıyı gösterir: <code>{ $command }</code>
confirm-wrong-password = Bu sizin şifreniz değil.
confirm-wrong-code = Bu kod yanlış veya daha önce kullanılmış.
confirm-wrong-passkey = Bu geçiş anahtarı kabul edilmedi.

confirm-factor-title = { $step ->
    [true] İki adımlı doğrulamayı açın
   *[false] Geçiş anahtarınızı doğrulayın
}
confirm-factor-explained = { $step ->
    [true] Bundan sonra oturum açmak için az önce eklediğiniz geçiş anahtarı veya uygulama da gerekecek. Bunu siz eklemediyseniz başka biri şifrenizi biliyor: bu sayfadan ayrılın ve şifrenizi değiştirin.
   *[false] Doğrulandıktan sonra iki faktör sayılır ve şifrenizi değiştirdiğinizde korunur. Bunu siz eklemediyseniz başka biri şifrenizi biliyor: bu sayfadan ayrılın ve şifrenizi değiştirin.
}
confirm-factor-code = Yeni uygulamanızdaki kod veya yeni bir kurtarma kodu
confirm-factor-code-hint = Her kod bir kez kullanılabilir. Uygulamanız hâlâ daha önce girdiğiniz kodu gösteriyorsa sonrakini bekleyin.
confirm-factor-submit = Doğrula
confirm-factor-with-passkey = Yeni geçiş anahtarıyla doğrula

## Passwords, passkeys, authenticator apps and recovery codes of an account.

offer-title = Bir dahaki sefere daha hızlı oturum açın
offer-explained = Geçiş anahtarı sayesinde parmak izinizle, yüzünüzle veya bu cihazın PIN koduyla oturum açarsınız. Şifreniz çalışmaya devam eder.
offer-accept = Geçiş anahtarı oluştur
offer-effects = Yalnızca kendinize ait bir cihazda oluşturun. Diğer cihazlarınızdaki oturumlarınız bir defaya mahsus kapatılır.
offer-confirm = Ardından e-postayla göndereceğimiz bağlantıyı açın. O zamana kadar geçiş anahtarı doğrulanmış sayılmaz ve yeni bir şifre belirlenirse kaldırılır.
offer-decline = Hayır, devam et
offer-decline-to = Hayır, { $service } hizmetine devam et

lost-title = Cihazınızı mı kaybettiniz?
lost-codes-left = { $count ->
    [0] Son kurtarma kodunuzla oturum açtınız.
    [one] Kurtarma koduyla oturum açtınız. 1 kod kaldı.
   *[other] Kurtarma koduyla oturum açtınız. { $count } kod kaldı.
}
lost-choose = Başkasının kullanamaması için neyi kaybettiğinizi seçin.
lost-device = { $kind ->
    [passkey] <strong>{ $name }</strong> geçiş anahtarı, eklenme: { $added }
   *[totp] <strong>Kimlik doğrulayıcı uygulama</strong>, eklenme: { $added }
}
lost-replace = Yeni geçiş anahtarıyla değiştir
lost-remove = Yalnızca kaldır
lost-remove-hint = { $required ->
    [true] Bir geçiş anahtarı veya uygulama kalmalıdır. Dilerseniz <app>yeni bir kimlik doğrulayıcı uygulama kurabilirsiniz</app>.
   *[false] Son geçiş anahtarınızı veya uygulamanızı yenisini eklemeden kaldırırsanız iki adımlı doğrulama kapanır. Dilerseniz <app>yeni bir kimlik doğrulayıcı uygulama kurabilirsiniz</app>.
}
lost-nothing-chosen = Önce neyi kaybettiğinizi seçin.
lost-nothing = Bir şey kaybetmedim, devam et
lost-nothing-to = Bir şey kaybetmedim, { $service } hizmetine devam et

security-title = Güvenlik
security-continue-to = { $service } hizmetine devam et
security-did-password = Şifreniz değiştirildi ve diğer oturumlarınız sonlandırıldı.
security-did-disconnected = Şifreniz değiştirildi ve diğer oturumlarınız sonlandırıldı. Harici hesaplarınızın bağlantısı kesildi: bunlarla oturum açıyorsanız tekrar bağlayın. Bu hesaplardan gelen gruplar, onlarla bir sonraki oturum açışınızda geri gelir.
security-did-added = Artık bu yöntemle oturum açabilirsiniz. Diğer oturumlarınız sonlandırıldı.
security-did-removed = Yöntem kaldırıldı ve diğer oturumlarınız sonlandırıldı.
security-did-chosen = Seçiminiz kaydedildi ve diğer oturumlarınız sonlandırıldı.
security-did-mail = Size bir e-posta gönderdik. Tamamlamak için içindeki bağlantıyı açın.
security-did-confirmed = Yöntem doğrulandı ve artık geçerli.
security-did-confirm-nothing = Doğrulanacak bir şey yok: eklediğiniz yöntem kaldırılmış.
security-did-shown = Bu kodlar bir kez gösterildi. Kaydetmediyseniz yenilerini oluşturun.
security-did-proved = Teşekkürler. Şimdi yeni şifreyi girin.
security-did-recovered = Şifreniz belirlendi. Geçiş anahtarlarınız, uygulamanız ve kurtarma kodlarınız kaldırıldığı için iki adımlı doğrulama kapalı. Yeniden bir geçiş anahtarı veya uygulama ekleyin.
security-did-expired = İşlem çok uzun sürdü. Lütfen baştan başlayın.
security-factor-required = { $name }, kimliğinizi doğrulamak için ikinci bir yöntemi zorunlu tutuyor. Devam etmek için geçiş anahtarı veya kimlik doğrulayıcı uygulama ekleyin.
security-mail-title = Bir adım kaldı
security-mail-passkey = Yeni geçiş anahtarınızla şimdiden oturum açabilirsiniz. Şifreniz değiştiğinde korunması ve iki adımlı doğrulamada kullanılabilmesi için { $email } adresine gönderilen e-postadaki bağlantıyı açın.
security-mail-second-step = { $email } adresine gönderdiğimiz e-postadaki bağlantıyı açın. Eklediğiniz yöntem o andan itibaren geçerli olur ve şifreniz artık tek başına yeterli olmaz.
security-mail-again = E-postayı tekrar gönder
security-mail-missing = E-posta gelmezse bir yöneticiden yeni şifre belirleme bağlantısı isteyin. Hemen ardından eklediğiniz yöntem anında geçerli olur.
security-next-title = Bir sonraki oturum açışınız
security-next-plain = { $password ->
    [true] Şifreniz yeterlidir.
   *[false] Şifreniz de geçiş anahtarınız da yok. Burada her zaman oturum açabilmek için birini ekleyin.
}
security-next-passkey = { $password ->
    [true] Geçiş anahtarı veya şifrenizi kullanın. İkisinden biri yeterlidir.
   *[false] Geçiş anahtarı kullanın. Diğer oturum açma yöntemleriniz o olmadan da çalışır.
}
security-next-demanded-passkey = { $app ->
    [true] Geçiş anahtarı yeterlidir. Şifrenizi kullanırsanız ardından geçiş anahtarı veya uygulamanızdan bir kod da gerekir.
   *[false] Geçiş anahtarı yeterlidir. Şifreniz tek başına yeterli değildir: geçiş anahtarı olmayan bir cihazda kurtarma kodu da gerekir.
}
security-next-demanded-app = Şifrenizin ardından kimlik doğrulayıcı uygulamanızdan bir kod gerekir.
security-step-on = İki adımlı doğrulama açık
security-step-off = İki adımlı doğrulama kapalı
security-step-explained = İki adımlı doğrulama açıkken biri şifrenizi öğrense bile oturum açamaz. Bu durumda her cihazda geçiş anahtarına veya kurtarma koduna ihtiyacınız olur.
security-step-demand = İki adımlı doğrulamayı aç
security-step-end = İki adımlı doğrulamayı kapat
security-step-end-question = Bundan sonra hem siz hem de şifrenizi bilen herkes yalnızca şifreyle oturum açabilir. Diğer tüm oturumlarınız sonlandırılır.
security-step-end-yes = Evet, kapat
security-step-by-policy = { $name } iki adımlı doğrulamayı zorunlu tutuyor.
security-step-impossible = İki adımlı doğrulamayı kullanmak için geçiş anahtarı veya kimlik doğrulayıcı uygulama ekleyip doğrulayın.
security-added = Eklenme: { $added }
security-added-used = Eklenme: { $added }, en son kullanıldığı tarih: { $used }
security-unconfirmed = Doğrulanmadı
security-remove = Kaldır
security-remove-yes = Evet, kaldır
security-passkeys-title = Geçiş anahtarları
security-passkeys-explained = Parmak izinizle, yüzünüzle veya cihazınızın PIN koduyla oturum açın. Geçiş anahtarı, şifrenin ve kodun yerini alır. Tahmin edilemez ve sahte sayfalar tarafından çalınamaz.
security-passkey-add = Geçiş anahtarı ekle
security-passkey-required = Burada buna ihtiyacınız var. Kaldırmak için önce başka bir geçiş anahtarı veya uygulama ekleyin.
security-passkey-remove-question = Artık bu geçiş anahtarıyla oturum açamazsınız. Diğer tüm oturumlarınız sonlandırılır.
security-app-title = Kimlik doğrulayıcı uygulama
security-app-explained = Telefonunuzdaki bir uygulama 30 saniyede bir yeni kod gösterir. Bu kodu şifrenizden sonra girersiniz.
security-app-add = Kimlik doğrulayıcı uygulama ekle
security-app-move = Başka uygulamaya geç
security-app-required = Burada buna ihtiyacınız var. Kaldırmak için önce bir geçiş anahtarı ekleyin.
security-app-remove-question = Artık bu uygulamanın kodlarıyla oturum açamazsınız. Diğer tüm oturumlarınız sonlandırılır.
security-codes-title = Kurtarma kodları
security-codes-explained = Cihazınızı kaybederseniz bu kodların her biri, iki adımlı doğrulamada bir kez cihazınızın yerine geçer.
security-codes-few = Yalnızca birkaç kodunuz kaldı. İhtiyaç duymadan önce yenilerini oluşturun.
security-codes-none = Hiç kodunuz yok. İhtiyaç duymadan önce oluşturun.
security-codes-left = Kalan kod: { $count }, oluşturulma: { $made }
security-codes-new = Yeni kodlar oluştur
security-codes-new-question = Mevcut kodlarınız artık çalışmayacak.
security-codes-new-yes = Evet, yeni kodlar oluştur
security-providers-title = Harici hesaplar
security-providers-explained = Zaten sahip olduğunuz bir hesapla oturum açın.
security-connected = Bağlanma: { $connected }
security-connected-used = Bağlanma: { $connected }, en son kullanıldığı tarih: { $used }
security-provider-connect = { $provider } hesabını bağla
security-provider-remove-question = { $waiting ->
    [true] Artık bu { $provider } hesabıyla oturum açamazsınız. Diğer tüm oturumlarınız sonlandırılır ve hâlâ e-postayla doğrulanmayı bekleyen yöntemler kaldırılır.
   *[false] Artık bu { $provider } hesabıyla oturum açamazsınız. Diğer tüm oturumlarınız sonlandırılır.
}
security-password-title = Şifre
security-password-explained = { $password ->
    [true] Yeni bir şifre, diğer tüm oturumlarınızı sonlandırır.
   *[false] Şifresiz oturum açıyorsunuz. Şifre belirlerseniz diğer tüm oturumlarınız sonlandırılır.
}
security-password-disconnects = Harici hesaplarınızın bağlantısı da kesilir. Bunları daha sonra tekrar bağlayabilirsiniz. Bu hesaplardan gelen gruplar, onlarla bir sonraki oturum açışınızda geri gelir.
security-password-removes = Hâlâ e-postayla doğrulanmayı bekleyen yöntemler de kaldırılır.
security-password-keeps = Diğer geçiş anahtarlarınız korunur: tanımadıklarınızı kaldırın.
security-password-current = Mevcut şifre
security-password-in-directory = Şifreniz, kuruluşunuzun dizinindeki şifredir. Şifrenizi orada değiştirin.
security-password-new = Yeni şifre
security-password-change = Şifreyi değiştir
security-password-set = Şifreyi belirle
security-password-end-tokens = { $count ->
    [one] Belirtecimi, uygulama anahtarımı veya misafir bağlantımı da sonlandır: kullananlar erişimini kaybeder
   *[other] Toplam { $count } belirteç, uygulama anahtarı ve misafir bağlantımı da sonlandır: kullananlar erişimini kaybeder
}
security-wrong-password = Bu sizin mevcut şifreniz değil.

new-passkey-explained = Cihazınız parmak izinizi, yüzünüzü veya cihazın PIN kodunu isteyecek. Bunların hiçbiri cihazın dışına çıkmaz.
new-passkey-next-time = { $compulsory ->
    [true] Bir dahaki sefere geçiş anahtarıyla oturum açarsınız. Şifre tek başına yeterli olmaz.
   *[false] Bir dahaki sefere geçiş anahtarıyla oturum açarsınız. Diğer cihazlarda eskisi gibi oturum açarsınız.
}
new-passkey-name = Ad
new-passkey-name-hint = Geçiş anahtarlarınızı ayırt etmenizi sağlar, örneğin: telefon
new-passkey-submit = Geçiş anahtarını oluştur
new-passkey-unsupported = Düğme görünmüyorsa bu tarayıcı geçiş anahtarlarını desteklemiyor demektir. <app>Bunun yerine kimlik doğrulayıcı uygulama ekleyin</app>

new-app-next-time = Bundan sonra şifrenizin ardından bu uygulamadan bir kod gerekecek.
new-app-replaces = Mevcut uygulamanızın yerini alır. Eski uygulamanın kodları artık çalışmaz.
new-app-scan = Bu kodu bir kimlik doğrulayıcı uygulamayla tarayın. Birçok şifre yöneticisi de bu işi görür.
new-app-qr = Kimlik doğrulayıcı uygulamanız için QR kodu
new-app-here = Uygulama bu cihazda mı? <open>Buradan açın</open> veya şu anahtarı girin:
new-app-wait = Uygulamanız sonraki kodu gösterene kadar bekleyin. Bu site için kod göstermiyorsa <again>baştan başlayın</again>.
new-app-code = Uygulamanın şu anda gösterdiği kod
new-app-submit = Uygulamayı ekle

recovery-codes-title = Kurtarma kodlarınız
recovery-codes-explained = İki adımlı doğrulamada kaybolan cihazın yerine geçerler. Her biri bir kez kullanılabilir. <strong>Kodlar yalnızca şimdi gösterilir.</strong>
recovery-codes-owner = { $name }, { $email }
recovery-codes-save = Kodları şifre yöneticinize kaydedin veya bu sayfayı yazdırın.
recovery-codes-wait = Bir adım kaldı: { $email } adresine gönderdiğimiz e-postadaki bağlantıyı açın.
recovery-codes-saved = Kodları kaydettim

## The other pages of one's own account.

account-title = Hesabınız

account-tab-profile = Profil
account-tab-security = Güvenlik
account-tab-sessions = Oturumlar
account-tab-apps = Uygulamalar
account-tab-tokens = Belirteçler

account-home-welcome-name = Hoş geldiniz, { $name }
account-home-welcome = Hoş geldiniz
account-home-lead = Bu oturumu paylaşan tüm sunucularda oturumunuz açık.
account-home-waits = Hesabınız onay bekliyor. Bir yönetici onayladığında, buradan oturum açılan hizmetleri açabilirsiniz.
account-home-name = Ad
account-home-email = E-posta
account-home-to-demo = Demoya git

account-profile-waits = Hesabınız onay bekliyor. Bu sayfayı kullanabilirsiniz. Bir yönetici hesabınızı onayladığında, buradan oturum açılan hizmetleri açabilirsiniz.
account-profile-name = Ad
account-profile-unsaved = Tekrar oturum açmanız gerektiği için adınız henüz kaydedilmedi. Kontrol edip kaydedin.
account-profile-save-names = Adı kaydet
account-profile-details = Bilgiler
account-profile-username-hint = Bununla oturum açabilirsiniz.
account-profile-fixed = Bunu bir yönetici değiştirebilir.
account-profile-in-directory = Adınız ve e-posta adresiniz kuruluşunuzun dizininden gelir. Bunları orada değiştirin.
account-profile-save-details = Bilgileri kaydet

account-email = E-posta adresi
account-email-confirmed = Doğrulandı
account-email-unconfirmed = Doğrulanmadı
account-email-confirm = Bu adres henüz doğrulanmadığı için hizmetler onu göremiyor. <send>Doğrulama e-postası gönder</send>
account-email-admin-confirms = Bir yönetici adresin size ait olduğunu doğruladığında hizmetler adresinizi görür.
account-email-hint = { $mail ->
    [true] Bu adresle oturum açarsınız. Yeni bir adresi doğrulamanız için size e-postayla bağlantı göndeririz.
   *[false] Bu adresle oturum açarsınız.
}
account-email-change = Adresi değiştir

account-data = Verileriniz
account-data-hint = { $date } tarihinden beri üyesiniz. Dosya, hesap verilerinizi içerir ancak etkinlik kayıtlarınızı içermez. Hizmetler kendi verilerini ayrıca saklar.
account-data-download = Verilerinizi indirin

account-delete = Hesabı sil
account-delete-question = Bu işlem hesabınızı siler, tüm oturumlarınızı ve belirteçlerinizi sonlandırır. Geri alınamaz.
account-delete-which = { $email } hesabını siliyorsunuz.
account-delete-yes = Evet, hesabımı sil

account-deleted = Hesabınız silindi
account-deleted-lead = Oturumunuz her yerde kapatıldı. Ancak bazı uygulamalarda oturumunuz açık kalabilir. Kullandığınız hizmetler kendi verilerini saklıyor olabilir: bu verileri silmelerini isteyin.
account-deleted-to-start = Başlangıç sayfasına git

account-connect-title = Hesap bağlayın
account-connect-question = { $provider } hesabınız bağlansın mı?
account-connect-effect = Bundan sonra { $email } hesabında bununla oturum açabilirsiniz. Diğer oturumlarınız sonlandırılır. Yalnızca bu { $provider } hesabı size aitse devam edin.
account-connect = Bağla
account-connect-not-now = Şimdi değil

account-sessions = Oturumunuzun açık olduğu yerler
account-sessions-hint = Tanımadığınız oturumları sonlandırın, ardından <change>şifrenizi değiştirin</change>.
account-sessions-short-for-roles = Bu hesap gibi rolü olan hesaplar, “Bu cihazda oturumum açık kalsın” seçili olsa bile burada her zaman kısa bir oturum alır.
account-sessions-current = Bu oturum
account-sessions-end-others = Diğer tümünü sonlandır
account-sessions-end-question = Bu işlem, burası dışında her yerde oturumunuzu kapatır. Ancak bazı uygulamalarda oturumunuz açık kalabilir.
account-sessions-end-yes = Evet, sonlandır

account-apps-title = Bağlı uygulamalar
account-apps = Sizi tanıyan uygulamalar
account-apps-none = Bağlı uygulama yok
account-apps-hint = Bu uygulamalarda bu hesapla oturum açtınız. Bir uygulamanın erişimini sonlandırsanız da uygulama, kendi oturumu sona erene kadar oturumunuzu açık tutabilir. Orada istediğiniz zaman tekrar oturum açabilirsiniz.
account-apps-current = Bu oturum
account-apps-since = { $offline ->
    [true] { $date } tarihinden beri, oturumunuz kapalıyken de
   *[false] { $date } tarihinden beri
}
account-apps-receives = Aldığı bilgiler
account-apps-end = { $app } uygulamasının erişimini sonlandır
account-apps-none-hint = Bu hesapla oturum açtığınız uygulamalar burada görünür.

account-tokens = Belirteçleriniz
account-tokens-none = Henüz belirteç yok
account-tokens-new = { $kind ->
    [key] Yeni uygulama anahtarınız
    [guest_link] Yeni misafir bağlantınız
   *[token] Yeni belirteciniz
}
account-tokens-copy = Şimdi kopyalayın: yalnızca bir kez gösterilir.
account-tokens-hint = Belirteçler, programların şifreniz olmadan sizin adınıza işlem yapmasını sağlar. Bir belirteç, süresi dolana veya siz sonlandırana kadar geçerlidir. Şifrenizi değiştirirken belirteçlerinizin de sonlandırılıp sonlandırılmayacağını seçersiniz. Şifreyi bir bağlantıyla sıfırlamak belirteçleri sonlandırır.
account-tokens-until = Kapsam: { $scopes }, bitiş: { $date }
account-tokens-endless = Kapsam: { $scopes }, süresiz
account-tokens-used = Oluşturulma: { $created }, en son kullanıldığı tarih: { $used }
account-tokens-unused = Oluşturulma: { $created }, hiç kullanılmadı
account-tokens-end = { $kind ->
    [key] { $name } uygulama anahtarını sonlandır
    [guest_link] { $name } misafir bağlantısını sonlandır
   *[token] { $name } belirtecini sonlandır
}
account-tokens-create-title = Belirteç oluşturun
account-tokens-name = Ad
account-tokens-valid-for = Geçerlilik süresi
account-tokens-year = bir yıl
account-tokens-never = ben sonlandırana kadar
account-tokens-scopes = Neler yapabilsin?
account-tokens-scope-profile = Kim olduğunuzu görme
account-tokens-scope-sessions = Oturumlarınızı listeleme ve sonlandırma
account-tokens-scope-admin = Yönetici olarak işlem yapma
account-tokens-scope-settings = Ayarları, grupları ve uygulamaları değiştirme
account-tokens-scope-people = Rolünüzün izin verdiği ölçüde kişilerin hesaplarında işlem yapma
account-tokens-scope-read-settings = Ayarları, grupları ve uygulamaları okuma
account-tokens-scope-activity = Denetim günlüğünü okuma
account-tokens-create = Belirteç oluştur

account-keys = Uygulama anahtarları
account-keys-hint = Uygulama anahtarı, oturum açma sayfasını gösteremeyen telefon uygulamaları veya programlar içindir. Sizin için tek bir uygulamayı açar, başka hiçbir şeyi açmaz.
account-keys-how = Program kullanıcı adı ve şifre isterse herhangi bir ad yazın, şifre olarak da bu anahtarı girin. Üstbilgi (header) eklemenize izin veriyorsa adını Sojourn-Token, değerini de bu anahtar yapın.
account-keys-create-title = Uygulama anahtarı oluşturun
account-keys-only = Uygulamanın adresi
account-keys-only-hint = Örneğin photos.example.com veya yalnızca o bölüm için files.example.com/dav.
account-keys-name-hint = Nerede kullanacağınız, örneğin “Telefonum”.
account-keys-create = Anahtar oluştur

account-guest-links = Misafir bağlantıları
account-guest-links-hint = Misafir bağlantısı, hesabı olmayan kişilerin sizin açabildiğiniz bir sayfayı görmesini sağlar. Bağlantıyı sonlandırdığınızda erişimlerini hemen kaybederler.
account-guest-links-how = Yalnızca sayfayı görmesine izin verilen kişilere gönderin: bağlantıya sahip olan herkes onu kullanabilir.
account-guest-links-left = { $count ->
    [0] Kullanım hakkı kalmadı. Bağlantıyı açmış olan misafirlerin erişimi sürüyor.
    [one] { $all } kullanımdan { $count } tanesi kaldı
   *[other] { $all } kullanımdan { $count } tanesi kaldı
}
account-guest-links-create-title = Misafir bağlantısı oluşturun
account-guest-links-url = Sayfanın adresi
account-guest-links-url-hint = Tarayıcınızdan kopyalayın. Misafirler bu adresin altındaki her şeyi de açabilir; örneğin /2026 altındaki /2026/may. Adreste ? veya # işaretinden sonra gelenler erişimlerini sınırlamaz.
account-guest-links-also = Uygulamanın diğer bölümleri
account-guest-links-also-hint = Sayfa başka yerdeki resimlere veya stillere ihtiyaç duyuyorsa o bölümleri yazın, örneğin /assets /images.
account-guest-links-uses = Kaç kez kullanılabilsin?
account-guest-links-uses-hint = Her kullanım, bağlantının süresi dolana kadar bir tarayıcıya erişim verir.
account-guest-links-name-hint = Misafirler bunu görmez.
account-guest-links-create = Misafir bağlantısı oluştur

guest-title = Sizinle bir sayfa paylaşıldı
guest-lead = Bu bağlantıyla { $host } adresindeki bir sayfayı { $date } tarihine kadar hesabınız olmadan açabilirsiniz.
guest-uses = { $count ->
    [one] Bir kez daha kullanılabilir. Sayfayı görmek istediğiniz tarayıcıda açın.
   *[other] { $count } kez daha kullanılabilir.
}
guest-open = Sayfayı aç
guest-again = Bu bağlantıyı bu tarayıcıda daha önce kullandınız mı? <page>Doğrudan sayfaya gidin</page>
guest-used-title = Bu bağlantının kullanım hakkı doldu
guest-used-text = Başka bir tarayıcıya erişim veremez. Gönderen kişiden yenisini isteyin.
guest-invalid-title = Bu bağlantı çalışmıyor
guest-invalid-text = Bağlantının süresi dolmuş, bağlantı sonlandırılmış veya eksik. Gönderen kişiden yenisini isteyin.

account-did-details = Bilgileriniz kaydedildi.
account-did-names = Adınız kaydedildi.
account-did-address = E-posta adresiniz { $email } olarak değiştirildi.
account-did-email = E-posta adresiniz doğrulandı.
account-did-proved = Teşekkürler. Şimdi yeni e-posta adresini girin.
account-did-end-session = Oturum sonlandırıldı.
account-did-end-others = Diğer tüm oturumlarınız sonlandırıldı.
account-did-gone = Oturum zaten sona ermişti.
account-did-end-app = Uygulamanın artık hesabınıza erişimi yok.
account-did-shown = Yeni bir belirteç, uygulama anahtarı veya misafir bağlantısı yalnızca beş dakika gösterilir. Kaydetmediyseniz sonlandırın ve yenisini oluşturun.
account-did-end-token = Belirteç artık geçerli değil.
account-did-end-key = Uygulama anahtarı artık geçerli değil.
account-did-end-guest-link = Misafir bağlantısı artık geçerli değil ve misafirler erişimlerini kaybetti.

account-wrong-lifetime = Sunulan sürelerden birini seçin.

## The pages of administrators.

admin-history-deleted-admin = hesabı silinmiş bir yönetici
admin-history-operator = bir düğümde çalıştırılan komut
admin-history-approved = Onaylandı
admin-history-verified = Onaylandı ve adresi doğrulandı
admin-history-disabled = Devre dışı bırakıldı
admin-history-enabled = Etkinleştirildi
admin-history-made-admin = Yönetici yapıldı
admin-history-removed-admin = Yönetici yetkileri kaldırıldı
admin-history-reset-factors = Geçiş anahtarları, uygulamalar ve kodlar kaldırıldı
admin-history-ended-sessions = Tüm oturumlar sonlandırıldı
admin-history-ended-session = Bir oturum sonlandırıldı
admin-history-groups = Gruplar değiştirildi
admin-history-details = Bilgiler değiştirildi
admin-history-email = Adres değiştirildi
admin-history-password = Şifre belirlendi
admin-history-link = Yeni şifre bağlantısı oluşturuldu

## The start page with the apps.

start-title = Uygulamalar
start-heading = Uygulamalarınız
start-waiting = Hesabınız onay bekliyor. Bir yönetici onayladığında uygulamaları buradan açabilirsiniz.
start-no-apps = Hesabınız için henüz uygulama yok.
start-how-to-add = Uygulamalar, siz <add>eklediğinizde</add> veya ana makineleri erişim kurallarında belirtildiğinde burada görünür.

## Signing in to apps, and what a proxy shows instead of a service.

oauth-consent-title = Uygulamaya izin verin
oauth-consent-heading = { $app } uygulamasına devam edilsin mi?
oauth-consent-lead = { $app } kim olduğunuzu öğrenmek istiyor. <strong>{ $email }</strong> olarak oturum açtınız.
oauth-consent-receives = Uygulama şunları alır:
oauth-consent-native = Bu cihazdaki bir uygulamada devam edeceksiniz. Yalnızca az önce orada oturum açmaya başladıysanız izin verin.
oauth-consent-allow = İzin ver
oauth-consent-deny = İzin verme
oauth-consent-other-account = Siz değil misiniz? <other>Başka hesap kullanın</other>
oauth-scope-openid = Hesabınızın tanımlayıcısı
oauth-scope-profile = Adınız
oauth-scope-email = E-posta adresiniz
oauth-scope-groups = Gruplarınız
oauth-scope-offline = Oturumu kapatmanızdan sonra da bunlara erişim
oauth-refused-title = Bu uygulama oturumunuzu açamıyor
oauth-refused-text = Sizi buraya yönlendiren uygulama doğru yapılandırılmamış. Uygulamanın yetkililerine bildirin.
oauth-denied-title = İzin verilmiyor
oauth-denied-text = Hesabınızın { $app } uygulamasına erişimi yok.
oauth-denied-network = Kullandığınız ağdan { $app } uygulamasını açamazsınız.
oauth-denied-hint = Erişime ihtiyacınız varsa bir yöneticiye başvurun.
oauth-denied-back = { $app } uygulamasına dön
oauth-continue-at = { $host } adresinde devam edeceksiniz.
oauth-departure-title = Lütfen bekleyin
oauth-continue = Devam et
oauth-continue-in-app = Uygulamada devam edeceksiniz.
oauth-signed-out-title = Oturumunuz kapatıldı
oauth-signed-out-text = Oturumunuz burada ve bu oturumu kullanan uygulamalarda sona erdi.
oauth-signed-out-no-way-back = Bu sayfayı kapatabilirsiniz. Uygulamanın yetkilileri için: { $why }
oauth-sign-in-again = Tekrar oturum aç
oauth-request-too-long = Uygulamanın isteği çok uzun.

proxy-signed-in-as = { $email } olarak oturum açtınız.
proxy-to-account = Hesabınız
proxy-to-server = Uygulamalarınız
proxy-other-account = Başka hesap kullan
proxy-waiting-title = Onay bekleniyor
proxy-waiting-explanation = Bu sayfayı açabilmeniz için bir yöneticinin hesabınızı onaylaması gerekir.
proxy-waiting-for-app = { $app } uygulamasını açabilmeniz için bir yöneticinin hesabınızı onaylaması gerekir.
proxy-waiting-advice = Lütfen onayı bekleyin, ardından bu sayfayı yenileyin.
proxy-forbidden-title = İzin verilmiyor
proxy-forbidden-explanation = Bu sayfaya erişiminiz yok.
proxy-forbidden-in-app = { $app } uygulamasının bu sayfasına erişiminiz yok.
proxy-forbidden-advice = Erişime ihtiyacınız varsa bir yöneticiye başvurun.
proxy-uncovered-explanation = Bu sayfaya erişim ayarlanmadığı için sayfayı kimse açamaz.
proxy-uncovered-advice = Adresi kontrol edin. Doğruysa bir yöneticiye bildirin: ne yapılması gerektiği sunucunun günlüğünde yazıyor.
proxy-network-explanation = Kullandığınız ağdan bu sayfayı açamazsınız.
proxy-network-advice = Kuruluşunuzun ağına veya VPN’ine bağlanıp tekrar deneyin.
proxy-proof-required = Bu sayfa için ikinci bir faktör kullanmanız veya kısa süre önce oturum açmış olmanız gerekir.
proxy-proof-explanation = Önce kimliğinizi doğrulamanız gerektiği için girdiğiniz bilgiler kaydedilmedi.
proxy-proof-advice = Girdiğiniz bilgileri korumak için bağlantıyı yeni sekmede açıp kimliğinizi doğrulayın. Ardından bu sekmede geri gidip formu tekrar gönderin.
proxy-sign-in-advice = Ardından buraya döneceksiniz.
proxy-form-explanation = Oturumunuz açık olmadığı için girdiğiniz bilgiler kaydedilmedi.
proxy-form-advice = Girdiğiniz bilgileri korumak için bağlantıyı yeni sekmede açıp oturum açın. Ardından bu sekmede geri gidip formu tekrar gönderin.
proxy-entry-title = Burada oturumunuz açılamadı
proxy-cookies-explanation = Tarayıcınız { $host } için gereken çerezi göndermedi.
proxy-cookies-advice = Bu site için çerezlere izin verip sayfayı yenileyin. İşe yaramazsa site yetkililerine bildirin.
proxy-setup-explanation = Oturumunuz açık, ancak { $host } bunu kabul edecek şekilde yapılandırılmamış.
proxy-setup-advice = Lütfen site yetkililerine bildirin.
proxy-ambiguous-title = Belirsiz istek
proxy-ambiguous-advice = Adresi kontrol edin veya bu sitenin ana sayfasından başlayın.
proxy-ambiguous-host = Bu adresin ana makinesi bir erişim kuralıyla karşılaştırılamıyor.
proxy-ambiguous-path = Bu adresin yolu belirsiz olduğu için erişim reddedildi.
proxy-upstream-down = { $app } uygulamasına şu anda ulaşılamıyor.
proxy-upstream-busy = { $app } uygulaması şu anda çok fazla istek alıyor.
proxy-upstream-slow = { $app } uygulamasının yanıtı çok uzun sürdü. İsteğiniz yerine getirilmiş de olabilir, getirilmemiş de.

## Error pages, and errors that any form can have.

error-invalid-credentials = Kimlik bilgileri geçersiz.
error-wait = Çok fazla deneme yapıldı. Lütfen { $duration } bekleyin.
error-not-signed-in = Oturum açılmadı.
error-invalid-token = Belirteç geçersiz veya süresi dolmuş.
error-proof-required = Kimliğinizi doğrulayıp tekrar deneyin.
error-rate-limited = Çok fazla deneme yapıldı. { $seconds } sn sonra tekrar deneyin.
error-store-full = Oturum deposu dolu. Hiçbir şey değiştirilmedi.
error-quota = Oturumlarınız, bir IP adresi veya hesap için izin verilen belleğin tamamını kullanıyor. Hiçbir şey değiştirilmedi. Daha az veri saklayın veya artık ihtiyaç duymadığınız yerlerde oturumu kapatın.
error-cut-off = Bu sunucunun diğer sunucularla bağlantısı kesildi. Bağlantı yeniden kurulana kadar oturum açamaz, oturumu kapatamaz veya değişiklik yapamazsınız.
error-outcome-unknown = İşlemin yapılıp yapılmadığı bilinmiyor. Tekrar denemeden önce kontrol edin.
error-starting = Bu sunucu başlatılıyor: { $reason }.
error-internal = Dahili hata. Lütfen { $id } kodunu bu sunucunun yetkilisine bildirin.

error-page-to-start = Başlangıç sayfasına git
error-page-sign-in = Oturum aç
error-page-retry-in = Lütfen { $duration } sonra tekrar deneyin.
error-page-retry-soon = Lütfen birazdan tekrar deneyin.
error-link-title = Bu bağlantı çalışmıyor
error-link-explanation = Bağlantı daha önce kullanılmış veya süresi dolmuş.
error-link-advice = Gönderen kişiden yenisini isteyin.

error-400-title = Geçersiz istek
error-400-explanation = İsteğin biçimi geçersiz.
error-400-advice = Geri dönüp tekrar deneyin. İşe yaramazsa bu sitenin çerezlerini silin.
error-401-title = Lütfen oturum açın
error-401-explanation = Bu sayfa, oturum açmış kişiler içindir.
error-403-title = İzin verilmiyor
error-403-explanation = Bunu yapma izniniz yok.
error-403-advice = Başka bir sitedeki bağlantıdan geldiyseniz bu sitenin ana sayfasından başlayın.
error-404-title = Sayfa bulunamadı
error-404-explanation = Bu adreste bir sayfa yok. Sayfa taşınmış veya bağlantı daha önce kullanılmış olabilir.
error-404-advice = Adreste hata olup olmadığını kontrol edin.
error-405-title = Yönteme izin verilmiyor
error-405-explanation = Bu adres, bu istek yöntemini desteklemiyor.
error-413-title = Çok büyük
error-413-explanation = İstek, bu sunucunun kabul ettiğinden daha büyük.
error-413-advice = Daha az veri gönderin.
error-415-title = Desteklenmeyen tür
error-415-explanation = Bu sayfa, bu türdeki verileri kabul etmiyor.
error-422-title = Geçersiz bilgi
error-422-explanation = Gönderdiğiniz değerlerden birine izin verilmiyor.
error-422-advice = Geri dönüp değeri değiştirin.
error-429-title = Çok fazla deneme
error-429-explanation = Çok fazla deneme yapıldı.
error-429-advice = Lütfen bir süre bekleyip tekrar deneyin.
error-431-title = Çok fazla çerez
error-431-explanation = Tarayıcınız çok fazla çerez gönderiyor.
error-431-advice = Bu sitenin ve aynı alan adındaki diğer sitelerin çerezlerini silin.
error-503-title = Geçici olarak kullanılamıyor
error-503-explanation = Bu işlem şu anda yapılamadı. Hiçbir şey değiştirilmedi.
error-503-advice = Lütfen daha sonra tekrar deneyin.
error-504-title = Sonuç bilinmiyor
error-504-explanation = Sunucunun yanıtı çok uzun sürdü. İsteğiniz yerine getirilmiş de olabilir, getirilmemiş de.
error-504-advice = Tekrar denemeden önce kontrol edin.
error-4xx-title = İstek reddedildi
error-4xx-explanation = Sunucu bu isteği reddetti.
error-4xx-advice = Geri dönüp başka bir şey deneyin.
error-5xx-title = Sunucu hatası
error-5xx-explanation = Dahili bir hata oluştu. Devam ederse site yetkilisine bildirin.
error-5xx-advice = Tekrar deneyebilirsiniz.

error-cross-site = Bu istek başka bir siteden gönderildi.
error-public-url = Bu sayfa, sunucunun public_url ayarıyla eşleşmeyen bir adresten açıldı. Yetkili için ipucu: public_url ayarına kullanıcıların gördüğü adresi yazın.
error-no-page = Bu adreste bir sayfa yok.
error-redirect = Devam edilecek adres geçersiz.
error-not-done = İşlem yapılmadı: { $reason }
error-not-found = { $kind ->
    [app] Uygulama bulunamadı.
    [connected-account] Bağlı hesap bulunamadı.
    [factor] Faktör bulunamadı.
    [invitation] Davet bulunamadı.
    [link] Bağlantı bulunamadı.
    [provider] Sağlayıcı bulunamadı.
    [session] Oturum bulunamadı.
    [token] Belirteç bulunamadı.
    [user] Kullanıcı bulunamadı.
   *[other] { $name } bulunamadı.
}
error-outdated-form-title = Başka bir hesapla oturum açılmış
error-outdated-form-text = Şu anda { $email } olarak oturum açtınız. Kullandığınız sayfa bundan önce açıldığı için hiçbir şey değiştirilmedi.
error-form-not-continued = Bu forma devam edilemiyor.

## Why something was not done. The JSON API and the command line show these too, in English.

refusal-fields-missing = Lütfen tüm alanları doldurun.
refusal-done-already = Bu işlem zaten yapılmış veya hesabınız az önce değişmiş. Lütfen kontrol edip tekrar deneyin.
refusal-account-changed = Bu hesap az önce değiştirildi. Lütfen tekrar deneyin.
refusal-account-cookie = Bunun için oturum açarken oluşturulan hesap çerezi de gerekir. Çerezi almak için tekrar oturum açın.
refusal-signup-needs-link = Buraya kaydolmak için önce e-postayla bir bağlantı isteyin.
refusal-email-taken = Bu e-posta adresine sahip bir hesap zaten var.
refusal-email-unchanged = Bu zaten sizin e-posta adresiniz.
refusal-email-change-needs-proof = Önce bir geçiş anahtarı veya uygulama ekleyip doğrulayın ya da e-postayla gönderilen bir bağlantıyla yeni şifre belirleyin.
refusal-only-admin = Tek yönetici sizsiniz. Önce başka birini yönetici yapın.
refusal-login-unknown = Bu kullanıcı adına sahip bir hesap yok; e-posta adresinde ise bir @ işareti bulunmalıdır.
refusal-first-name-missing = Lütfen adınızı girin.
refusal-name-too-long = Ad en fazla { $count } karakter olabilir.
refusal-name-control = Ad, kontrol karakterleri içeremez.
refusal-username-missing = Lütfen bir kullanıcı adı seçin.
refusal-username-characters = Kullanıcı adı yalnızca a–z harflerini (Türkçe karakterler hariç), rakam, nokta, - ve _ içerebilir.
refusal-username-first-sign = Kullanıcı adı nokta veya - ile başlayamaz.
refusal-username-first-letter = Kullanıcı adı bir harfle başlamalıdır.
refusal-username-signs = Nokta, - ve _ işaretleri harfler veya rakamlar arasında tek başına bulunmalıdır.
refusal-username-taken = Bu kullanıcı adı kullanımda veya daha önce başka birine aitti. Lütfen başka bir ad seçin.
refusal-username-too-long = Kullanıcı adı en fazla { $count } karakter olabilir.
refusal-attribute-fixed = Bunu yalnızca bir yönetici değiştirebilir.
refusal-attribute-too-long = { $label } en fazla { $count } karakter olabilir.
refusal-attribute-number = { $label } bir sayı olmalıdır, örneğin 5 veya 2.5.
refusal-attribute-boolean = { $label } evet veya hayır olmalıdır.
refusal-attribute-list = { $label }, öğeleri virgülle ayrılmış bir liste olmalıdır.
refusal-attribute-json = { $label } geçerli bir JSON olmalıdır.
refusal-attribute-control = { $label } satır sonu veya kontrol karakteri içeremez.
refusal-password-too-short = Şifre en az { $count } karakter olmalıdır.
refusal-password-too-long = Şifre en fazla { $count } bayt uzunluğunda olabilir.
refusal-password-trivial = Şifre, tek bir karakterin tekrarı veya basit bir dizi olamaz.
refusal-password-common = Bu şifre çok yaygın: saldırganlar önce bunu dener.
refusal-password-known-words = Şifre, e-posta adresinizden veya bu sitenin adından oluşamaz.
refusal-password-site-name = Bu şifreyi tahmin etmek çok kolay: neredeyse yalnızca bu sitenin adından oluşuyor.
refusal-password-wrong = Mevcut şifre yanlış.
refusal-password-unchanged = Yeni şifre mevcut şifreden farklı olmalıdır.
refusal-password-changed = Şifre az önce değiştirildi. Lütfen tekrar deneyin.
refusal-tokens-full = Bir hesapta toplam en fazla { $count } belirteç, uygulama anahtarı ve misafir bağlantısı olabilir. Önce birini sonlandırın.
refusal-token-name = Daha sonra tanıyabilmek için bir ad verin.
refusal-logo = En fazla { $size } KiB boyutunda bir SVG, PNG, WebP veya JPEG dosyası seçin.
refusal-settings-too-large = Ayarlar çok büyük olurdu. Ayarlar en fazla { $settings } MiB, tüm logolar ise toplam { $logos } MiB olabilir.
refusal-settings-changed-again = { $key } ayarı yeniden değiştiği için bu işlem geri alınamaz. Önce sonraki değişikliği geri alın.
refusal-settings-changed-meanwhile = { $key } ayarı bu arada { $value } olarak değiştirildi. Hiçbir şey kaydedilmedi; üzerine yazmak için tekrar kaydedin.
refusal-settings-secret-again = Başka bir sunucu için gizli anahtar yeniden gerekir. { $key } değerini de girin.
refusal-settings-logo-unknown = { $key } yüklenmiş bir logoyu belirtmiyor. Bunun yerine dosyayı yükleyin.
refusal-settings-sign-in-again = Değişikliği yalnızca değişiklikten sonra oturum açmış bir yönetici doğrulayabilir.
refusal-settings-on-trial = Önceki bir ayar değişikliği doğrulanmayı bekliyor ve bu değişiklikten sonra geri alınamaz. Önce onu doğrulayın veya geri alın.
refusal-settings-for-operators = Denetim günlüğünün ayarları yalnızca bir komutla veya yapılandırma dosyasıyla değiştirilebilir.
refusal-settings-locked = Ayarlar kilitli (settings.locked). Yalnızca komutlarla ve yapılandırma dosyalarıyla değiştirilebilir.
refusal-settings-opens = Bu değişiklik daha fazla kişiye erişim vereceği için hiçbir şey kaydedilmedi.
refusal-settings-empty-file = Yapılandırma dosyasında küme genelinde geçerli hiçbir ayar yok; bu nedenle dosya bu ayarların tümünü kaldırırdı.
refusal-rule-no-client = { $target }, OpenID Connect kullanan bir uygulamayı belirtmiyor; bu nedenle böyle bir kural hiçbir şeyi korumaz. Proxy arkasındaki bir uygulama için ana makinesini belirtin.
refusal-check-url = Bu ne bir URL ne de URL’si veya geri çağırma adresi olan bir uygulamanın adı.
refusal-app-name-taken = Bu adda bir uygulama zaten var.
refusal-app-no-host = Erişim kuralları uygulamanın ana makinesine uygulanır. Önce uygulamanın adresini girin.
refusal-app-secrets = { $count ->
    [0] Bu uygulamanın gizli anahtarı yok.
    [1] Bu uygulamanın sonlandırılacak eski bir gizli anahtarı yok.
    [one] Bu uygulamanın sonlandırılacak eski bir gizli anahtarı yok.
   *[other] Bu uygulamanın zaten iki geçerli gizli anahtarı var. Önce eskisini sonlandırın.
}
refusal-group-members = { $count ->
    [one] Grupta hâlâ bir üye var. Önce bu üyeyi çıkarın.
   *[other] Grupta hâlâ { $count } üye var. Önce bu üyeleri çıkarın.
}
refusal-group-in-rule = { $target } kuralında bu grup geçiyor. Önce o kuralı değiştirin.
refusal-group-last = Bu, { $target } için erişim izni olan son grup. Bu grup olmazsa onaylanmış herkes erişebilir. Bunun yerine kuralı değiştirin veya kaldırın.
refusal-token-scope-unknown = Kapsamlar şunlardır: profile, sessions, admin, settings ve activity.
refusal-token-scope-missing = En az bir kapsam seçin.
refusal-token-scope-role = { $scope } kapsamına sahip bir belirteç için bu hesapta olmayan bir rol gerekir.
refusal-key-target = Tek bir uygulamanın adresini girin, örneğin photos.example.com veya files.example.com/dav.
refusal-key-targets = Hepsi aynı uygulamaya ait en fazla { $count } bölüm belirtin.
refusal-target-character = Yol, uygulamaların farklı yorumladığı { $character } ifadesini içeriyor. Sayfayı yeniden adlandırın veya üst klasörü belirtin.
refusal-target-ending = “{ $name }” adı, bazı uygulamaların yok saydığı bir nokta veya boşlukla bitiyor. Adı değiştirin veya üst klasörü belirtin.
refusal-key-not-accepted = { $own ->
    [true] Bu uygulama, uygulama anahtarlarını kabul etmiyor. Adresi kontrol edin veya bir yöneticiden bunlara izin vermesini isteyin.
   *[false] Bu hedefin hiçbir erişim kuralında keys = true yok.
}
refusal-key-no-access = Bu hesabın bu adrese erişimi yok.
refusal-key-needs-recent-proof = Bu adres herkesin kısa süre önce oturum açmış olmasını gerektirdiği için uygulama anahtarları ve misafir bağlantılarıyla açılamaz.
refusal-key-needs-factor = { $own ->
    [true] Bu uygulama geçiş anahtarı veya kod istiyor. Uygulamayı bu tarayıcıda bir kez açıp tekrar deneyin.
   *[false] Erişim kuralında factor = 2 var, ancak bu hesabın ikinci bir faktörü yok.
}
refusal-guest-link-not-accepted = { $own ->
    [true] Bu sayfa misafir bağlantılarını kabul etmiyor. Adresi kontrol edin veya bir yöneticiden bunlara izin vermesini isteyin.
   *[false] Bu URL’nin erişim kuralında passes = true yok.
}
refusal-guest-link-destination = { $own ->
    [true] Misafir bağlantıları bu adrese yönlendiremez. Adresi kontrol edin veya bir yöneticiye başvurun.
   *[false] Tarayıcılar bu URL’ye yönlendirilemez. URL https kullanmalı, ana makinesi ve bağlantı noktası da web.redirect_domains içinde belirtilmelidir.
}
refusal-guest-link-url = Bir sayfanın tam adresini girin, örneğin https://photos.example.com/2026.
refusal-target-query = Bu URL yalnızca bu sayfayı değil, başka sayfaları da açar. Bunu istiyorsanız ? veya # işaretini ve sonrasındaki her şeyi silin.
refusal-guest-link-also = Her bölüme eğik çizgiyle başlayın, örneğin /assets.
refusal-guest-link-methods = POST ve PUT gibi HTTP yöntemleri belirtin.
refusal-guest-link-lifetime = Misafir bağlantısı en fazla { $count } gün geçerli olabilir.
refusal-guest-link-uses = 1 ile { $count } arasında bir kullanım sayısı girin.
refusal-token-lifetime = Belirteç en fazla { $count } gün veya sonlandırılana kadar geçerli olabilir.
refusal-provider-unverified = { $label } yanıtı doğrulanamadı. Lütfen tekrar deneyin.
refusal-provider-domain = Burada yalnızca şu alan adlarına ait { $label } hesapları oturum açabilir: { $domains }.
refusal-provider-address = { $label }, e-posta adresinizi doğrulamıyor ve burada yalnızca şu alan adlarına ait adresler oturum açabilir: { $domains }. Adresinizi { $label } üzerinde doğrulayın veya bir yöneticiye başvurun.
refusal-provider-algorithm = { $label }, yanıtlarını bu sitenin kontrol edemediği bir şekilde imzalıyor. Lütfen bir yöneticiye bildirin.
refusal-confirm-otherwise = Şifrenizle, bir kodla veya geçiş anahtarıyla doğrulayın.
refusal-provider-cancelled = { $label } ile oturum açma iptal edildi.
refusal-provider-failed = { $label }, oturumunuzu açamadı. Lütfen tekrar deneyin.
refusal-provider-not-connected = Bu { $label } hesabı buradaki hesabınıza bağlı değil.
refusal-provider-not-asked = { $label } tekrar oturum açmanızı istemedi. Lütfen oradaki oturumunuzu kapatın.
refusal-provider-expired = Bu oturum açma işleminin süresi dolmuş ya da işlem başka bir tarayıcıda veya pencerede başlatılmış. Lütfen baştan başlayın.
refusal-provider-use-mail = Geri dönün ve bunun yerine e-posta göndermemizi isteyin.
refusal-provider-use-command = Sunucuda `sojourn user link { $email }` komutu, şifre belirleme bağlantısı gösterir.
refusal-provider-ask-admin = Bir yöneticiden şifre belirleme bağlantısı isteyin ve kimliğinizi bu şifreyle doğrulayın.
refusal-provider-no-time = { $label } orada ne zaman oturum açtığınızı bildirmediği için kimliğinizi doğrulayamıyor. { $help }
refusal-provider-other-user = Bu bağlama işlemini başka bir kullanıcı başlatmış. Lütfen baştan başlayın.
refusal-provider-only-way = Bu hesap, tek oturum açma yönteminiz. Önce bir şifre belirleyin veya geçiş anahtarı ekleyin.
refusal-invited-needs-link = Bir davetiniz var. Hesabınızı oluşturmak için davetteki bağlantıyı açın.
refusal-invited-other-address = { $account } adlı { $label } hesabı, davet edilen e-posta adresine sahip değil. Orada hesap değiştirin veya burada bir şifre belirleyin.
refusal-provider-taken = Bu hesabı başka bir kullanıcı zaten bağlamış.
refusal-providers-full = Çok fazla hesap bağladınız. Önce birini kaldırın.
refusal-directory-account = Bu hesap kuruluşunuzun dizininde yönetilir. Şifresi, adı ve e-posta adresi yalnızca orada değiştirilebilir ve hesap yalnızca oradan kaldırılabilir.
refusal-admins-only = Bu sayfa yöneticiler içindir.
refusal-role-lacks-permission = Rolünüz buna izin vermiyor. Bir yöneticiye başvurun.
refusal-account-has-role = Rolü olan bir hesabı yalnızca yöneticiler değiştirebilir.
refusal-recovery-needs-mail = E-posta sunucusu yapılandırılmadığı için bağlantı e-postayla gönderilemiyor. Bir yöneticiden bağlantıyı iletmesini isteyin.
refusal-expiry-malformed = 2030-01-31 gibi bir tarih girin.
refusal-expiry-past = Bu tarih geçmişte kaldı. Daha ileri bir tarih seçin veya hesabı devre dışı bırakın.
refusal-expiry-admin = Yönetici hesabının süresi dolamaz.
refusal-admin-exists = Zaten bir yönetici var.
refusal-admin-has-factor = Bu hesabın, bu sayfanın sormadığı ikinci bir faktörü var; `sojourn user admin` komutu hesabı yönetici yapar.
refusal-user-ambiguous = Bu, bir hesabın tanımlayıcısı, başka bir hesabın ise adresi.
refusal-approve-disabled = Hesap devre dışı. Önce hesabı etkinleştirin.
refusal-decline-approved = Hesap zaten onaylanmış. Bunun yerine hesabı devre dışı bırakın.
refusal-own-account = Bunu kendi hesabınıza uygulayamazsınız; başka bir yöneticiye başvurun.
refusal-invited-exists = bu adrese sahip bir hesap zaten var
refusal-account-disabled = bu hesap devre dışı; önce hesabı etkinleştirin
refusal-groups-full = bir kullanıcı en fazla { $count } grupta olabilir
refusal-group-name = grup adı 1 ile { $count } arasında ASCII karakterden oluşmalı ve virgül içermemelidir
refusal-group-spelling = grup adı yalnızca ASCII karakterlerden oluşur; LDAP grubu için { $name } yazın

refusal-email-too-long = E-posta adresi çok uzun.
refusal-email-characters = E-posta adresi yalnızca temel Latin harfleri, rakamlar ve basit işaretler içerebilir.
refusal-email-at = E-posta adresinde tek bir @ işareti bulunmalıdır.
refusal-email-local-part = E-posta adresinin @ işaretinden önceki kısmı geçerli değil.
refusal-email-domain = E-posta adresinin @ işaretinden sonraki kısmı geçerli değil.
refusal-mail-off = Bu site e-posta göndermiyor. Lütfen bir yöneticiden bağlantı isteyin.
refusal-signup-by-invitation = Yalnızca davetle kaydolabilirsiniz.
refusal-signup-closed = Kayıtlar kapalı.
refusal-email-verified = E-posta adresiniz zaten doğrulanmış.
refusal-link-other-account = Bu bağlantı başka bir hesaba ait. Önce oturumu kapatıp o hesapta oturum açın.

refusal-app-code-missing = Lütfen kimlik doğrulayıcı uygulamanızdaki kodu veya bir kurtarma kodu girin.
refusal-code-missing = Lütfen bir kod girin.
refusal-password-missing = Lütfen şifrenizi girin.
refusal-factor-missing = Lütfen geçiş anahtarınızı, kimlik doğrulayıcı uygulamanızdaki kodu veya bir kurtarma kodunu kullanın.
refusal-factors-full = Bir hesapta toplam en fazla { $count } geçiş anahtarı ve uygulama olabilir. Önce birini kaldırın.
refusal-passkey-known = Bu geçiş anahtarı zaten kayıtlı.
refusal-passkey-only-way = Bu geçiş anahtarı, tek oturum açma yönteminiz. Önce başka bir geçiş anahtarı ekleyin veya şifre belirleyin.
refusal-factor-needed = Burada kimliğinizi doğrulamak için ikinci bir yönteme ihtiyacınız var. Önce başka bir yöntem ekleyin, sonra bunu kaldırın.
refusal-app-code-wrong = Bu kod eşleşmiyor. Uygulamanın şu anda gösterdiği kodu girin.
refusal-recovery-codes-alone = Kurtarma kodları kaybolan telefonun yerine geçer. Önce kimlik doğrulayıcı uygulama veya geçiş anahtarı ekleyip doğrulayın.
refusal-factor-added-already = Bu yöntem zaten eklenmiş. Kurtarma kodları yalnızca bir kez gösterilir: kaydetmediyseniz yenilerini oluşturun.
refusal-passkey-unusable = Bu geçiş anahtarı kullanılamıyor: { $reason }.
refusal-passkey-unconfirmed = Bu geçiş anahtarı doğrulanmadı.
refusal-code-not-pending = Bu kod, en son eklenen yöntemle eşleşmiyor. O yöntemi siz eklemediyseniz başka biri şifrenizi biliyor: şifrenizi değiştirin.
refusal-passkey-not-pending = Bu geçiş anahtarı doğrulanmayı beklemiyor. Başka bir tane eklemediyseniz başka biri şifrenizi biliyor: şifrenizi değiştirin.
refusal-second-step-impossible = Önce geçiş anahtarı veya kimlik doğrulayıcı uygulama ekleyip doğrulayın.
refusal-second-step-by-app = Önce kimlik doğrulayıcı uygulamanızı kaldırın.
refusal-second-step-by-policy = Burada kimliğinizi doğrulamak için ikinci bir yönteme ihtiyacınız var.

## The demo pages.

demo-title = Butik Bira
demo-first-admin = Bu sunucunun henüz yöneticisi yok. Yönetici olmak için sunucunun başlarken gösterdiği bağlantıyı açın. Yeni bir bağlantı için şunu çalıştırın: { $command }
demo-first-admin-command = sojourn user link you@example.com
demo-mat-title = { $count ->
    [one] Bardak altlığında { $count } bira
   *[other] Bardak altlığında { $count } bira
}
demo-mat-ring = BUTİK BİRA · HER SEFERDE BİR OTURUM · BUTİK BİRA · HER SEFERDE BİR OTURUM ·
demo-in-glass = Bardağınızda: { $beer }
demo-no-beer = Bu oturumda henüz bira yok.
demo-pour = Bir tane daha doldur
demo-counts = Hangi düğüm yanıt verirse versin, oturumunuz her birayı sayar.
demo-your-session = Oturumunuz
demo-signed-in = Oturum açan
demo-nobody = Hiç kimse
demo-beers = Görüntülenen bira
demo-beers-unit = bu oturumda
demo-session = Oturum
demo-node = Yanıt veren düğüm
demo-no-session = Henüz yok
demo-no-session-hint = Sayfaları görüntülemek oturum oluşturmaz. Oturum, ilk biranızla veya oturum açtığınızda başlar.
demo-sign-in = Oturum aç
demo-sign-up = Kaydol
demo-to-home = Ana sayfanıza gidin

## Dates and durations. Times are in UTC; a script shows them in the reader's zone.

time-date = { $day } { time-month } { $year }
time-date-and-time = { $day } { time-month-short } { $year } { $hour }:{ $minute } UTC
time-month = { $month ->
    [1] Ocak
    [2] Şubat
    [3] Mart
    [4] Nisan
    [5] Mayıs
    [6] Haziran
    [7] Temmuz
    [8] Ağustos
    [9] Eylül
    [10] Ekim
    [11] Kasım
   *[12] Aralık
}
time-month-short = { $month ->
    [1] Oca
    [2] Şub
    [3] Mar
    [4] Nis
    [5] May
    [6] Haz
    [7] Tem
    [8] Ağu
    [9] Eyl
    [10] Eki
    [11] Kas
   *[12] Ara
}
time-now = şimdi
time-never = hiçbir zaman
time-in = { $duration } sonra
time-two-units = { $larger } { $smaller }
time-days = { $count ->
    [one] { $count } gün
   *[other] { $count } gün
}
time-hours = { $count ->
    [one] { $count } saat
   *[other] { $count } saat
}
time-minutes = { $count ->
    [one] { $count } dakika
   *[other] { $count } dakika
}
time-seconds = { $count ->
    [one] { $count } saniye
   *[other] { $count } saniye
}

## Mails. Their texts contain no tags.

mail-link-lifetime = Bağlantı { $lifetime } içinde, bir kez kullanılabilir.
mail-link-address = Düğme çalışmazsa bu adresi tarayıcınıza kopyalayın:
mail-code-lead = { $for_factor ->
    [true] Veya bu kodu, yöntemi eklediğiniz tarayıcıda hesabınızın Güvenlik sayfasına girin:
   *[false] Veya bu kodu, kodu isteyen sayfaya girin:
}
mail-code-line = Kod: { $code }
mail-code-note = Kod on dakika boyunca ve yalnızca o sayfada geçerlidir. Kodu kimseyle paylaşmayın.
mail-help = Yardım: { $contact }

mail-test-subject = { $name } test e-postası
mail-test-lead = Bu testi siz istediniz. E-posta ulaştığına göre { $name }, girdiğiniz ayarlarla e-posta gönderebiliyor.
mail-test-button = { $name } sitesini aç

mail-sign-up-subject = { $name } hesabınızı oluşturun
mail-sign-up-lead = { $name } hesabınızı oluşturmak için bu bağlantıyı açın:
mail-sign-up-button = Hesabımı oluştur
mail-sign-up-note = Hesap açmayı siz istemediyseniz bu iletiyi dikkate almayın. Hesap oluşturulmaz.

mail-address-taken-subject = Zaten bir { $name } hesabınız var
mail-address-taken-event = Birisi bu e-posta adresini bir { $name } hesabı için kullanmak istedi. Bu adresin zaten bir hesabı var ve hiçbir şey değiştirilmedi.
mail-address-taken-lead = Bunu siz yaptıysanız buradan oturum açın:
mail-address-taken-button = Oturum aç
mail-address-taken-note = Şifrenizi unuttuysanız orada yenisini seçebilirsiniz. Bunu siz yapmadıysanız bu iletiyi dikkate almayın.

mail-verify-email-subject = { $name } için e-posta adresinizi doğrulayın
mail-verify-email-lead = Bu e-posta adresinin size ait olduğunu doğrulamak için bu bağlantıyı { $name } oturumunuzun açık olduğu tarayıcıda açın:
mail-verify-email-button = Adresimi doğrula
mail-verify-email-effect = Hesabınızda değişiklik yapıyorsanız bu işlem kimliğinizi de doğrular.
mail-verify-email-note = Bunu siz istemediyseniz bağlantıyı açmayın. { $name } hesabınız varsa birisi oturumunuzun açık olduğu bir tarayıcıyı kullanıyor olabilir: oradaki oturumu kapatın.

mail-recover-subject = { $name } için yeni şifre seçin
mail-recover-lead = { $name } hesabınız için yeni bir şifre seçmek üzere bu bağlantıyı açın:
mail-recover-button = Yeni şifre seç
mail-recover-effect = Yeni şifre, oturumunuzu her yerde kapatır. Ayrıca doğrulama için kullandığınız hariç, geçiş anahtarlarınızı ve kimlik doğrulayıcı uygulamanızı kaldırır. Ancak bazı uygulamalarda oturumunuz açık kalabilir.
mail-recover-note = Bunu siz istemediyseniz bu iletiyi dikkate almayın. Şifreniz aynı kalır.
mail-recover-at-provider = Başka bir hizmetteki hesabınızla oturum açtığınız için hesabınızın şifresi yok. O hesabı artık kullanamıyorsanız yardım masasına başvurun. Buradan oturum açın:
mail-recover-in-directory = Şifreniz yalnızca kuruluşunuzun dizininde değiştirilebilir. Şifrenizi orada değiştirin veya yardım masasına başvurun. Ardından buradan oturum açın:

mail-no-account-subject = { $name } hesabı bulunamadı
mail-no-account-event = Birisi { $name } için yeni şifre istedi, ancak bu e-posta adresine sahip etkin bir hesap yok.
mail-no-account-lead = Bunu siz yaptıysanız başka bir adresle kaydolmuş olabilirsiniz. O adresle tekrar deneyin:
mail-no-account-button = Başka adres dene
mail-no-account-note = Bunu siz yapmadıysanız bu iletiyi dikkate almayın.

mail-invite-subject = { $name } davetiniz
mail-invite-lead = Bir { $name } yöneticisi sizi hesap oluşturmaya davet etti. Bu bağlantıyı açın:
mail-invited-lead = { $name } için davetiniz var, ancak henüz hesabınız yok. Hesabı oluşturmak için davetinizdeki bağlantıyı açın. Bulamazsanız bir yöneticiden yenisini isteyin. Ardından buradan oturum açın:
mail-invite-button = Daveti kabul et
mail-invite-note = { $name } size tanıdık gelmiyorsa bu iletiyi dikkate almayın.

mail-allow-email-subject = { $name } için yeni e-posta adresine izin verin
mail-allow-email-event = { $name } hesabınızda oturum açmış biri, hesabın e-posta adresini değiştirmek istiyor.
mail-allow-email-lead = Bu sizseniz bu bağlantıyı aynı tarayıcıda açın:
mail-allow-email-note = Bu siz değilseniz şifrenizi başka biri biliyor: şifrenizi hemen değiştirin ve bu bağlantıyı kimseye vermeyin.

mail-change-email-subject = { $name } için yeni e-posta adresinizi doğrulayın
mail-change-email-lead = Bu e-posta adresini { $name } hesabınızda kullanmak için bu bağlantıyı oturumunuzun açık olduğu tarayıcıda açın:
mail-change-email-button = Yeni adresimi doğrula
mail-change-email-effect = Siz doğrulayana kadar eski adresiniz kullanılmaya devam eder.
mail-change-email-note = { $name } hesabınız yoksa bu iletiyi dikkate almayın.

mail-email-changed-subject = { $name } hesabınızın e-posta adresi değiştirildi
mail-email-changed-event = { $name } hesabınızın e-posta adresi değiştirildi. Bu ileti hem eski hem de yeni adrese gönderildi.
mail-email-changed-lead = Bunu siz yaptıysanız bir şey yapmanız gerekmez. Hesabınıza buradan ulaşabilirsiniz:
mail-email-changed-button = Hesabımı aç
mail-email-changed-note = Bunu siz yapmadıysanız başka birinin hesabınıza erişimi var. Hemen { $name } yöneticileriyle iletişime geçin.

mail-new-device-subject = { $name } hesabınızda yeni oturum açıldı
mail-new-device-event = Birisi yeni bir tarayıcıdan veya cihazdan { $name } hesabınızda oturum açtı.
mail-new-device-lead = Bunu siz yaptıysanız bir şey yapmanız gerekmez. Siz yapmadıysanız o oturumu buradan sonlandırın ve şifrenizi değiştirin:
mail-new-device-button = Oturumlarımı kontrol et

mail-new-factor = { $is_passkey ->
    [true] { $name } hesabınıza bir geçiş anahtarı eklendi.
   *[false] { $name } hesabınıza bir kimlik doğrulayıcı uygulama eklendi.
}
mail-new-factor-on-device = { $is_passkey ->
    [true] { $name } hesabınıza, { $system } üzerindeki { $browser } tarayıcısından bir geçiş anahtarı eklendi.
   *[false] { $name } hesabınıza, { $system } üzerindeki { $browser } tarayıcısından bir kimlik doğrulayıcı uygulama eklendi.
}

mail-factor-added-subject = { $name } için yeni oturum açma yöntemi
mail-factor-added-event = { $name } hesabınıza bir kimlik doğrulayıcı uygulama, geçiş anahtarı veya başka bir sağlayıcıdaki hesap eklendi.
mail-provider-connected = { $name } hesabınıza harici bir hesap bağlandı. Artık bu hesapla oturum açılabilir.
mail-factor-added-lead = Bunu siz yapmadıysanız yöntemi buradan kaldırın ve şifrenizi değiştirin:
mail-factor-added-button = Hesabımı kontrol et

mail-new-codes-subject = { $name } için yeni kurtarma kodları
mail-new-codes-event = { $name } hesabınız için yeni kurtarma kodları oluşturuldu. Önceki kodlar artık çalışmaz.

mail-factor-removed-subject = { $name } için bir oturum açma yöntemi kaldırıldı
mail-factor-removed-event = { $name } hesabınızdan bir kimlik doğrulayıcı uygulama, geçiş anahtarı veya başka bir sağlayıcıdaki hesap kaldırıldı ya da iki adımlı doğrulama kapatıldı.
mail-factor-removed-lead = Bunu siz yapmadıysanız ve bir yöneticiden de istemediyseniz şifrenizi buradan değiştirin:
mail-factor-removed-button = Hesabımı kontrol et

mail-removed-passkeys = Hesabınızdan kaldırılan geçiş anahtarları: { $count }
mail-removed-app = Hesabınızdan bir kimlik doğrulayıcı uygulama kaldırıldı.
mail-removed-codes = Kurtarma kodlarınız kaldırıldı ve artık çalışmaz.
mail-removed-providers = Hesabınızla bağlantısı kesilen harici hesaplar: { $count }
mail-removed-tokens = Belirteçleriniz, uygulama anahtarlarınız ve misafir bağlantılarınız iptal edildi.
mail-second-step-off = İki adımlı doğrulama kapatıldı.
mail-second-step-off-subject = { $name } için iki adımlı doğrulama kapatıldı

mail-confirm-factor-subject = { $name } için yeni geçiş anahtarınızı veya uygulamanızı doğrulayın
mail-confirm-known-factor-subject = { $is_passkey ->
    [true] { $name } için yeni geçiş anahtarınızı doğrulayın
   *[false] { $name } için yeni kimlik doğrulayıcı uygulamanızı doğrulayın
}
mail-confirm-factor-event = { $name } hesabınıza bir kimlik doğrulayıcı uygulama veya geçiş anahtarı eklendi.
mail-confirm-factor-lead = Bu yöntem, ancak siz doğruladıktan sonra ikinci faktör sayılır ve şifreniz değiştiğinde korunur:
mail-confirm-factor-button = Doğrula
mail-confirm-factor-note = Hiçbir şey eklemediyseniz bağlantıyı açmayın. Başka biri şifrenizi biliyor: şifrenizi hemen değiştirin.

mail-password-changed-subject = { $name } şifreniz değiştirildi
mail-password-changed-event = { $name } hesabınızın şifresi değiştirildi.
mail-password-changed-lead = Bunu siz yapmadıysanız hemen buradan yeni bir şifre seçin:
mail-password-changed-button = Yeni şifre seç

mail-recovery-code-used-subject = { $name } hesabınızda bir kurtarma kodu kullanıldı
mail-recovery-code-used-event = Birisi kurtarma kodlarınızdan biriyle { $name } hesabınızda oturum açtı. Her kod bir kez kullanılabilir.
mail-recovery-code-used-lead = Bunu siz yapmadıysanız buradan şifrenizi değiştirin ve yeni kodlar oluşturun:
mail-recovery-code-used-button = Hesabımı kontrol et

mail-approved-subject = { $name } hesabınız onaylandı
mail-approved-lead = Bir yönetici { $name } hesabınızı onayladı. Artık hesabınızı kullanabilirsiniz:
mail-approved-button = Devam et

mail-token-added-subject = { $name } hesabınız için yeni belirteç
mail-token-added-event = { $name } hesabınız için bir belirteç, uygulama anahtarı veya misafir bağlantısı oluşturuldu. Bununla bir program veya misafir, şifreniz olmadan erişim elde eder.
mail-token-added-lead = Bunu siz yapmadıysanız bu erişimi buradan sonlandırın ve şifrenizi değiştirin:
mail-token-added-button = Belirteçlerimi kontrol et

mail-welcome-subject = { $name } davetiniz
mail-welcome-lead = Bir { $name } yöneticisi sizin için hesap oluşturdu. Şifrenizi seçmek için bu bağlantıyı açın:
mail-welcome-button = Şifremi seç
mail-welcome-note = { $name } size tanıdık gelmiyorsa bu iletiyi dikkate almayın.

mail-people-wait-subject = { $name } sitesinde onay bekleyenler var
mail-people-wait-lead = { $name } sitesine kaydolan kişiler var ve onaylanana kadar hiçbir uygulamayı açamıyorlar. Bu kişileri buradan onaylayın veya reddedin:
mail-people-wait-button = Bekleyenleri gör
mail-people-wait-note = Bu iletiyi yönetici olduğunuz için ve günde en fazla bir kez alırsınız.

mail-moved-subject = { $name } hesabınız hazır
mail-moved-lead = Bir yönetici hesabınızı { $name } sitesine taşıdı. Bu e-posta adresi ve önceki şifrenizle oturum açın:
mail-moved-button = Oturum aç
mail-moved-note = Şifrenizi unuttuysanız orada yenisini seçebilirsiniz.

## The device flow: people sign in to a command line or a television by typing its code here.

device-flow-title = Başka bir cihazda oturum açın
device-flow-lead = Programın veya cihazın gösterdiği kodu girin.
device-flow-wrong-code = Bu kod yanlış, süresi dolmuş veya daha önce kullanılmış. Kodu kontrol edin veya cihazda yeniden başlayın.
device-flow-heading = Başka bir cihazda { $app } uygulamasında oturum açılsın mı?
device-flow-host = { $app } uygulaması <strong>{ $host }</strong> hizmetini sizin adınıza kullanabilecek.
device-flow-address = İstek <strong>{ $address }</strong> IP adresinden geliyor.
device-flow-other-address = Tarayıcınızın IP adresi farklı: { $address }. Cihaz başka bir yerde olabilir.
device-flow-warning = <strong>Yalnızca bu oturum açma işlemini az önce kendiniz başlattıysanız izin verin.</strong> Kodu size başkası gönderdiyse o kişi sizin adınıza erişim kazanır.
device-flow-outside-network = { $app } uygulaması o cihazın ağından kullanılamaz.
device-flow-cancel = Bu oturum açma işlemini iptal et
device-flow-allowed-title = Oturum açmaya izin verdiniz
device-flow-allowed-text = Bu sayfayı kapatıp { $app } uygulamasına dönebilirsiniz.
device-flow-denied-title = Oturum açmayı reddettiniz
device-flow-denied-text = { $app } uygulaması bu istekle erişim kazanmaz. Bu sayfayı kapatabilirsiniz.

## AI agents: programs such as Claude or Cursor that use a service in a person's name.

agent-consent-title = Yapay zekâ aracısına izin verin
agent-consent-heading = Bir yapay zekâ aracısı { $service } hizmetini kullanabilsin mi?
agent-consent-lead = Aracı orada sizin adınıza işlem yapacak. <strong>{ $email }</strong> olarak oturum açtınız.
agent-consent-service = Hizmet
agent-consent-service-hint = Bunun altındaki adresler de dahildir.
agent-consent-destination = Erişimin verileceği yer
agent-on-device = Bu cihazdaki bir program
agent-consent-name = Aracının kendine verdiği ad
agent-consent-name-hint = Bu adı kimse doğrulamadı.
agent-unnamed = Adsız aracı
agent-consent-device-warning = Bu cihazdaki herhangi bir program bu adı kullanabilir. Yalnızca az önce bir aracıdan bağlanmasını istediyseniz izin verin.
agent-consent-host-warning = Yalnızca az önce { $host } adresindeki bir aracıdan bağlanmasını istediyseniz izin verin.
agent-consent-duration = Oturumu kapatmanızdan sonra da aracının erişimi sürer. Erişimi istediğiniz zaman <apps>Bağlı uygulamalar</apps> sayfasından iptal edebilirsiniz.

agent-refused-title = Bu aracı bağlanamıyor
agent-refused-request = Sizi buraya yönlendiren aracı, kabul edilemeyen bir istekte bulundu. Tekrar bağlanmayı deneyin veya bir yöneticiye bildirin.
agent-refused-callback = Aracı, erişiminin { $callback } adresine gönderilmesini istiyor, ancak burada buna izin verilmiyor. Bu aracıya güveniyorsanız bir yöneticiden izin vermesini isteyin.
agent-refused-max-age = { $service } düzenli olarak kişilerden kimliklerini doğrulamalarını ister. Bir aracı bunu yapamadığı için bu hizmeti kullanamaz.

agent-list-title = Yapay zekâ aracıları
agent-list-hint = Bu aracıların her biri, oturumunuz kapalıyken bile tek bir hizmeti sizin adınıza kullanabilir. Aracılar adlarını kendileri seçti.
agent-list-service = { $service } hizmetini kullanabilir
agent-list-allowed-host = { $date } tarihinde { $host } için izin verildi
agent-list-allowed-device = { $date } tarihinde cihazınızdaki bir program için izin verildi
agent-revoke = Erişimi iptal et
agent-revoke-label = Erişimi iptal et: { $name } aracısının { $service } erişimi
agent-revoked = Aracının artık erişimi yok.

## Choosing a language.

language-label = Dil
language-switch = Dili değiştir: { $language }
language-hint = Sayfalarda ve e-postalarda bu dil kullanılır. Oturum açtığınız uygulamalar da bu dili kullanabilir.
language-automatic = Tarayıcıyla aynı
language-save = Dili kaydet
language-saved = Diliniz kaydedildi.
language-unknown = Bu dil burada kullanılamıyor.
language-scope = Diliniz
passkey-unnamed = Geçiş anahtarı
