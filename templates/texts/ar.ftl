### Arabic. Machine-translated from en.ftl; no native speaker has reviewed it.
### To correct a text, edit it here and open a pull request, or replace it in your own cluster: docs/users/branding.md#replace-a-text.
### Modern Standard Arabic, second person singular (generic masculine), Western digits. sign in = تسجيل الدخول, passkey = مفتاح مرور, second step = التحقق بخطوتين, authenticator app = تطبيق المصادقة, recovery code = رمز استرداد, token = رمز وصول, key = مفتاح, guest link = رابط ضيف, session = جلسة, admin = مسؤول.

## What several pages share: the frame, fields and buttons.

common-password-hint = { $count ->
    [zero] الحد الأدنى { $count } حرف. الطول هو الأهم: استخدم بضع كلمات لا يجمع بينها أحد غيرك.
    [one] الحد الأدنى حرف واحد. الطول هو الأهم: استخدم بضع كلمات لا يجمع بينها أحد غيرك.
    [two] الحد الأدنى حرفان. الطول هو الأهم: استخدم بضع كلمات لا يجمع بينها أحد غيرك.
    [few] الحد الأدنى { $count } أحرف. الطول هو الأهم: استخدم بضع كلمات لا يجمع بينها أحد غيرك.
    [many] الحد الأدنى { $count } حرفًا. الطول هو الأهم: استخدم بضع كلمات لا يجمع بينها أحد غيرك.
   *[other] الحد الأدنى { $count } حرف. الطول هو الأهم: استخدم بضع كلمات لا يجمع بينها أحد غيرك.
}
common-or = { $first } أو { $second }

common-skip = الانتقال إلى المحتوى
common-menu-of = قائمة { $name }
common-menu-main = القائمة الرئيسية
common-menu-home = الرئيسية
common-menu-apps = التطبيقات
common-menu-account = الحساب
common-menu-admin = الإدارة
common-menu-sign-out = تسجيل الخروج
common-privacy = الخصوصية
common-terms = الشروط
common-maker = Sojourn
common-get-help = المساعدة
common-optional = اختياري
common-show-password = إظهار كلمة المرور
common-first-name = الاسم الأول
common-last-name = اسم العائلة
common-username = اسم المستخدم
common-username-hint = تعرضه الخدمات، ويمكنك تسجيل الدخول به. حتى 20 خانة من الأحرف اللاتينية والأرقام والنقاط و - و _.
common-code = الرمز
common-continue-with = المتابعة باستخدام { $provider }
common-copied = تم النسخ
common-copy = نسخ
common-copy-all = نسخ الكل
common-no-passkey = { $create ->
    [true] لم تتم إضافة مفتاح مرور. حاول مرة أخرى، أو استخدم طريقة أخرى.
   *[false] لم يُستخدم أي مفتاح مرور. حاول مرة أخرى، أو استخدم طريقة أخرى.
}
common-action = الإجراء
common-session = الجلسة
common-session-expires = تنتهي بعد
common-session-seconds = { $count ->
    [zero] ثانية
    [one] ثانية
    [two] ثانية
    [few] ثوانٍ
    [many] ثانية
   *[other] ثانية
}
common-session-time-left = الوقت المتبقي
common-session-ends = { $fixed ->
    [true] تنتهي الجلسة بعد { $duration }، حتى إذا استخدمتها.
   *[false] تنتهي الجلسة بعد { $duration } إذا لم تستخدمها.
}
common-device = { $browser } على { $system }
common-device-unknown = متصفح غير معروف
common-session-times = سُجّل الدخول في { $begun }. تنتهي الجلسة { $ends }.
common-session-end = إنهاء جلسة { $device } من العنوان { $address }
common-end = إنهاء

## Signing in and out.

signin-title = تسجيل الدخول
signin-to-service = للمتابعة إلى <strong>{ $service }</strong>
signin-email = عنوان البريد الإلكتروني
signin-email-or-username = البريد الإلكتروني أو اسم المستخدم
signin-password = كلمة المرور
signin-remember = البقاء مسجّل الدخول على هذا الجهاز
signin-with-passkey = تسجيل الدخول بمفتاح مرور
signin-forgot = يتعذّر عليك تسجيل الدخول؟
signin-ask-admin = يتعذّر عليك تسجيل الدخول؟ يمكن للمسؤول أن يعطيك رابطًا لتعيين كلمة مرور جديدة.
signin-new-here = ليس لديك حساب؟ <signup>إنشاء حساب</signup>
signin-back = العودة إلى تسجيل الدخول
signin-no-match = { $has_usernames ->
    [true] كلمة المرور لا تتوافق مع اسم المستخدم هذا. تحقّق منهما، أو عيّن كلمة مرور جديدة.
   *[false] كلمة المرور لا تتوافق مع هذا البريد الإلكتروني. تحقّق منهما، أو عيّن كلمة مرور جديدة.
}
signin-passkey-refused = لم يُقبل مفتاح المرور هذا. ربما أُزيل من حسابك. حاول مرة أخرى، أو سجّل الدخول بكلمة المرور.
signin-directory-down = يتعذّر الوصول إلى دليل مؤسستك الآن. إذا كان حسابك منه، فحاول مرة أخرى لاحقًا.
signin-directory-password-expired = كلمة المرور هذه منتهية الصلاحية أو مؤقتة. غيّرها في دليل مؤسستك أو تواصل مع الدعم الفني، ثم سجّل الدخول بكلمة المرور الجديدة.
signin-directory-restricted = تسمح مؤسستك بتسجيل الدخول إلى هذا الحساب في أوقات محددة أو من أجهزة كمبيوتر محددة فقط. تواصل مع الدعم الفني.
signin-passkey-unconfirmed = لم يتم تأكيد مفتاح المرور هذا بعد. سجّل الدخول بطريقة أخرى، ثم افتح الرابط في رسالة البريد الإلكتروني الخاصة به.
signin-provider-unproved = لا يؤكد { $provider } عنوان بريدك الإلكتروني.
signin-connect-provider = { $can_sign_up ->
    [true] سجّل الدخول هنا مرة واحدة أو أنشئ حسابًا لربط حسابك { $account } لدى { $provider }.
   *[false] سجّل الدخول هنا مرة واحدة لربط حسابك { $account } لدى { $provider }.
}
signin-notice-password-set = تم تعيين كلمة المرور. سجّل الدخول بها.
signin-notice-second-step = تم تعيين كلمة المرور. سجّل الدخول بها، ثم استخدم مفتاح المرور أو تطبيق المصادقة أو رمز استرداد.
signin-notice-account-created = تم إنشاء حسابك. يمكنك تسجيل الدخول الآن.
signin-notice-expired = استغرق تسجيل الدخول وقتًا أطول من المسموح. يُرجى البدء من جديد.
signin-notice-link-shortened = رابطك أطول من أن يُحفظ. افتحه مرة أخرى بعد تسجيل الدخول.
signin-for-link = سجّل الدخول للمتابعة بالرابط الوارد في رسالتك.
signin-for-new-email = لتأكيد عنوان بريدك الإلكتروني الجديد، سجّل الدخول بالعنوان القديم. لن يعمل العنوان الجديد إلا بعد ذلك.
signin-cookies-blocked = لم يتم تسجيل دخولك لأن متصفحك لم يحتفظ بملف تعريف الارتباط. اسمح بملفات تعريف الارتباط لهذا الموقع، وافتحه على { $url }، ثم سجّل الدخول مرة أخرى.
signin-cookie-domain-refused = لم يتم تسجيل دخولك لأن متصفحك رفض ملف تعريف الارتباط الخاص بالنطاق { $domain }. سجّل الدخول على { $url }. إذا كنت هناك بالفعل، فأبلغ القائمين على هذا الموقع بأن المتصفحات لا تقبل إعدادهم sessions.domain.

signout-title = تسجيل الخروج
signout-question = هل تريد تسجيل الخروج؟
signout-asked-by = طلب { $app } تسجيل خروجك.
signout-as = أنت مسجّل الدخول بحساب { $email }. يؤدي تسجيل الخروج أيضًا إلى إنهاء جلستك في الخدمات التي تستخدم الجلسة نفسها.
signout-guest = يؤدي هذا إلى إنهاء جلسة هذا المتصفح.
signout-stay = البقاء مسجّل الدخول
signout-cancel = إلغاء

## Signing up, forgotten passwords, and the pages that links in mails open.

signup-title = إنشاء حساب
signup-have-account = لديك حساب؟ <signin>تسجيل الدخول</signin>
signup-needs-approval = يجب أن يوافق مسؤول على حسابك الجديد قبل أن تتمكن من استخدامه.
signup-enter-address = أدخل عنوان بريدك الإلكتروني، وسنرسل إليك رسالة لإنشاء حسابك.
signup-closed-title = إنشاء الحسابات مغلق
signup-closed-why = لا يمكن إنشاء الحسابات هنا إلا عن طريق مسؤول. تواصل معه إذا كنت تحتاج إلى حساب.
signup-closed-home = الانتقال إلى الصفحة الرئيسية
signup-create-title = أنشئ حسابك
signup-invited-title = أنت مدعو إلى { $name }
signup-link-sent = للمتابعة، افتح الرابط الذي أرسلناه إلى هذا العنوان.
signup-for = للعنوان <strong>{ $email }</strong>
signup-create = إنشاء الحساب
signup-with-passkey = استخدام مفتاح مرور بدل كلمة المرور
signup-first-name-missing = يُرجى ملء جميع الحقول.

waiting-title = في انتظار الموافقة
waiting-for-service = حسابك { $email } جاهز. يجب أن يوافق عليه مسؤول في { $name } قبل أن تتمكن من فتح { $service }.
waiting-for-apps = حسابك { $email } جاهز. يجب أن يوافق عليه مسؤول في { $name } قبل أن تتمكن من فتح التطبيقات.
waiting-mail = ستصلك رسالة بريد إلكتروني عندما يتم ذلك.
waiting-support = للاستفسار: <support>{ $label }</support>
waiting-check = التحقق مرة أخرى
waiting-account = حسابك

enter-title = خطوة أخرى
enter-needs-factor = تتطلب هذه الصفحة مفتاح مرور أو رمزًا من تطبيق مصادقة.
enter-needs-factor-for = تتطلب هذه الصفحة في { $service } مفتاح مرور أو رمزًا من تطبيق مصادقة.
enter-add-factor = ليس في حسابك { $email } أيّ منهما بعد. أضف أحدهما، ثم تابع.
enter-unconfirmed = لقد أضفت أحدهما، لكنك لم تؤكده بعد. افتح الرابط في الرسالة التي أرسلناها إلى { $email }.
enter-bad-link = قيمة { $name } في هذا الرابط غير صالحة. افتح الصفحة التي أردتها مرة أخرى.
enter-to-security = الانتقال إلى طرق تسجيل الدخول

ask-verify-title = أكّد عنوان بريدك
ask-verify-why = سنرسل إليك رسالة بريد إلكتروني لإثبات أن العنوان لك.
ask-recover-why = هل نسيت كلمة المرور؟ سنرسل إليك رسالة بريد إلكتروني لتعيين كلمة مرور جديدة.
ask-recover-no-mail = يمكن للمسؤول أن يعطيك رابطًا لتعيين كلمة مرور جديدة، حتى إذا فقدت مفتاح المرور أو هاتفك.
ask-no-mail = يمكن للمسؤول أن يفعل ذلك نيابةً عنك.
ask-send = إرسال الرسالة

code-title = تحقّق من بريدك الوارد
code-sent = { $purpose ->
    [sign_up] أرسلنا رسالة إلى <strong>{ $email }</strong> لإنشاء حسابك.
    [recover] أرسلنا رسالة إلى <strong>{ $email }</strong> لتعيين كلمة مرور جديدة.
    [change_email] أرسلنا رسالة إلى <strong>{ $email }</strong> لاعتماده عنوانًا لك.
    [confirm_factor] أرسلنا رسالة إلى <strong>{ $email }</strong> لتأكيد مفتاح المرور أو التطبيق الجديد.
   *[verify_email] أرسلنا رسالة إلى <strong>{ $email }</strong> لتأكيد هويتك.
}
code-sent-by-username = إذا كان هناك حساب باسم المستخدم <strong>{ $name }</strong>، فقد أرسلنا رسالة إلى بريده الإلكتروني لتعيين كلمة مرور جديدة.
code-label = الرمز الوارد في الرسالة
code-instead-of-link = أو أدخل الرمز الوارد فيها
code-hint = عدد الأرقام: { $digits }. إذا لم تتضمن الرسالة رمزًا، فافتح الرابط الوارد فيها.
code-continue = متابعة
code-open-link = افتح الرابط الوارد فيها للمتابعة.
code-delay = قد يستغرق وصولها بضع دقائق. تحقّق أيضًا من مجلد الرسائل غير المرغوب فيها.
code-send-again = إعادة الإرسال
code-wrong-address = العنوان خاطئ؟ <again>أدخله مرة أخرى</again>
code-wrong-username = اسم المستخدم خاطئ؟ <again>أدخله مرة أخرى</again>
code-not-now = ليس الآن
code-malformed = أدخل الرمز الوارد في الرسالة (عدد أرقامه { $digits }).
code-wrong = هذا الرمز غير صحيح. استخدم الرمز الوارد في أحدث رسالة، أو افتح رابطها.
code-expired = لم يعد هذا الرمز يعمل: فهو صالح لعشر دقائق، وفي المتصفح الذي طلبه فقط. افتح الرابط في الرسالة، أو اطلب رسالة جديدة.
code-used-up = تمت تجربة هذا الرمز مرات كثيرة جدًا. افتح الرابط في الرسالة، أو اطلب رسالة جديدة.
code-links-only = تم إدخال رموز خاطئة كثيرة جدًا. افتح الرابط في الرسالة بدلًا من ذلك.
code-unknown = لا ينتظر هذا المتصفح أي رمز. إذا كنت قد طلبت رسالة، فافتح الرابط الوارد فيها.
code-done-title = اكتملت هذه الخطوة
code-done = تم استخدام الرابط أو الرمز الوارد في الرسالة المرسلة إلى <strong>{ $email }</strong>.
code-done-sign-in = للمتابعة في هذا المتصفح، سجّل الدخول.

link-confirm-title = { $purpose ->
    [change_email] غيّر عنوان بريدك
   *[verify_email] أكّد عنوان بريدك
}
link-confirm-why = { $purpose ->
    [change_email] من الآن فصاعدًا، ستسجّل الدخول بهذا العنوان.
   *[verify_email] هذا العنوان لك. وإذا كنت تجري تغييرًا على حسابك، فهذا يؤكد هويتك أيضًا. إذا لم تطلب الرسالة، فغادر هذه الصفحة: ربما استخدم شخص آخر هذا المتصفح.
}
link-confirm-button = { $purpose ->
    [change_email] تغيير العنوان
   *[verify_email] تأكيد العنوان
}
link-invalid-title = هذا الرابط لا يعمل
link-invalid-factor = سبق استخدامه، أو تمت إزالة مفتاح المرور أو التطبيق الذي يؤكده أو استبداله.
link-invalid-factor-next = تعرض صفحة «الأمان» ما لديك من طرق.
link-invalid-security = فتح صفحة الأمان
link-invalid-why = سبق استخدامه، أو انتهت صلاحيته. ربما حلّ محله رابط أحدث.
link-invalid-ask-again = اطلب رابطًا جديدًا. وإذا كنت قد استخدمته من قبل، فسجّل الدخول بدلًا من ذلك.
link-invalid-next = إذا كان لديك حساب، فسجّل الدخول: ربما اكتمل كل شيء. للحصول على رابط آخر، كرّر الخطوة التي حصلت بها على هذا الرابط، أو اطلبه من الشخص الذي دعاك.
link-invalid-new = الحصول على رابط جديد
link-other-title = هذا الرابط لحساب آخر
link-other-as = أنت مسجّل الدخول بحساب <strong>{ $email }</strong>.
link-other-next = سجّل الخروج، ثم سجّل الدخول إلى الحساب الذي يخصّه هذا الرابط. سيبقى الرابط صالحًا.

link-password-title = تعيين كلمة مرور
link-password-effect = { $has_second_factor ->
    [true] يعمل هذا الرابط مرة واحدة، ويُنهي جميع الجلسات الأخرى وجميع رموز الوصول لهذا الحساب. بعد ذلك سجّل الدخول بكلمة المرور الجديدة، واستخدم مفتاح المرور أو تطبيق المصادقة أو رمز استرداد.
   *[false] يعمل هذا الرابط مرة واحدة، ويُنهي جميع الجلسات الأخرى وجميع رموز الوصول لهذا الحساب. بعد ذلك يتم تسجيل دخولك هنا.
}
link-password-button = تعيين كلمة المرور
link-admin-title = إنشاء أول مسؤول
link-admin-why = لا يوجد مسؤول بعد. سيكون هذا الحساب أول مسؤول.
link-admin-has-account = إذا سبق أن أنشأت حسابًا، فأدخل بريده الإلكتروني وكلمة مروره.
link-admin-once = يعمل هذا الرابط مرة واحدة، وفقط ما دام لا يوجد مسؤول.
link-admin-own-password = كلمة مرور حسابك
link-admin-become = تولّي دور المسؤول
link-admin-create = إنشاء حساب المسؤول
link-admin-other-password = لهذا العنوان حساب بالفعل بكلمة مرور أخرى.

recover-title = تعيين كلمة مرور جديدة
recover-first-title = اختر كلمة المرور
recover-welcome = مرحبًا بك في { $name }
recover-first-for = اختر كلمة مرور للحساب <strong>{ $email }</strong>
recover-effect = { $keeps_factor ->
    [true] يؤدي هذا إلى إنهاء جميع الجلسات الأخرى وإزالة رموز الوصول ومفاتيح المرور وتطبيقات المصادقة، باستثناء ما تستخدمه هنا. يمكنك إضافتها مرة أخرى لاحقًا. لكن قد تبقى جلستك مفتوحة في بعض التطبيقات.
   *[false] يؤدي هذا إلى إنهاء جميع الجلسات الأخرى وإزالة رموز الوصول ومفاتيح المرور وتطبيقات المصادقة. يمكنك إضافتها مرة أخرى لاحقًا. لكن قد تبقى جلستك مفتوحة في بعض التطبيقات.
}
recover-codes-kept = تبقى رموز الاسترداد صالحة ما لم تستخدم أحدها هنا. فاستخدامه يزيل جميع مفاتيح المرور والتطبيق والرموز المتبقية، ويوقف التحقق بخطوتين.
recover-codes-removed = كما يؤدي إلى إزالة رموز الاسترداد.
recover-new-password = كلمة المرور الجديدة
recover-code = الرمز
recover-code-hint = من تطبيق المصادقة، أو أحد رموز الاسترداد.
recover-button = تعيين كلمة المرور
recover-with-passkey = تعيين كلمة المرور بمفتاح المرور
recover-use-code = استخدام رمز بدلًا من ذلك
recover-use-passkey = استخدام مفتاح مرور بدل الرمز
recover-lost-all = فقدت جهازك ورموزك؟ يمكن للمسؤول إعادة ضبط التحقق بخطوتين.

## The second step of a sign-in, and confirming that it is you.

passkey-use = استخدام مفتاح المرور
passkey-needs-script = تتطلب مفاتيح المرور تفعيل JavaScript، لكن JavaScript غير مفعَّلة في هذا المتصفح.
passkey-known = لديك مفتاح مرور على هذا الجهاز بالفعل.
factor-not-now = ليس الآن

second-step-service = للمتابعة إلى <strong>{ $service }</strong>
second-step-app-code = الرمز من تطبيق المصادقة
second-step-recovery-code = رمز الاسترداد
second-step-recovery-hint = لقد حفظت هذه الرموز عند إعداد التحقق بخطوتين. يعمل كل رمز مرة واحدة.
second-step-passkey = لهذا الحساب مفتاح مرور. سيطلب جهازك بصمة إصبعك أو وجهك أو رقم PIN الخاص به.
second-step-use-app = استخدام تطبيق المصادقة بدلًا من ذلك
second-step-no-codes = لم تبقَ لديك رموز؟ يمكن للمسؤول إعادة ضبط التحقق بخطوتين.
second-step-lost = فقدت جهازك؟ <recovery>استخدم رمز استرداد</recovery>
second-step-lost-without-codes = فقدت جهازك؟ يمكن للمسؤول إعادة ضبط التحقق بخطوتين.
second-step-wrong-passkey = لم يُقبل مفتاح المرور هذا. حاول مرة أخرى، أو استخدم طريقة أخرى.
second-step-wrong-app-code = هذا الرمز غير صحيح، أو سبق استخدامه. يعرض التطبيق رمزًا جديدًا كل 30 ثانية.
second-step-wrong-recovery-code = رمز الاسترداد هذا غير صحيح، أو سبق استخدامه. يعمل كل رمز مرة واحدة.

confirm-title = أكّد هويتك
confirm-to-continue = أكّد هويتك للمتابعة
confirm-to-continue-to = أكّد هويتك للمتابعة إلى { $service }
confirm-to-change-email = أكّد هويتك لتغيير عنوان بريدك الإلكتروني
confirm-to-set-password = أكّد هويتك لتعيين كلمة مرور جديدة
confirm-to-delete-account = أكّد هويتك لحذف حسابك
confirm-to-add-app = أكّد هويتك لإضافة تطبيق مصادقة
confirm-to-add-passkey = أكّد هويتك لإضافة مفتاح مرور
confirm-to-remove-app = أكّد هويتك لإزالة تطبيق المصادقة
confirm-to-remove-passkey = أكّد هويتك لإزالة مفتاح المرور «{ $name }»
confirm-to-remove-lost = أكّد هويتك لإزالة ما فقدته
confirm-to-make-codes = أكّد هويتك لإنشاء رموز استرداد جديدة
confirm-to-choose-second-step = { $demanded ->
    [true] أكّد هويتك لتفعيل التحقق بخطوتين
   *[false] أكّد هويتك لإيقاف التحقق بخطوتين
}
confirm-to-connect = أكّد هويتك لربط حساب خارجي
confirm-to-disconnect = أكّد هويتك لإزالة ربط حسابك لدى { $provider }
confirm-to-make-token = أكّد هويتك لإنشاء رمز وصول
confirm-to-make-key = أكّد هويتك لإنشاء مفتاح
confirm-to-make-guest-link = أكّد هويتك لإنشاء رابط ضيف
confirm-to-end-key = أكّد هويتك لإنهاء صلاحية المفتاح «{ $name }»
confirm-to-end-guest-link = أكّد هويتك لإنهاء صلاحية رابط الضيف «{ $name }»
confirm-to-end-token = أكّد هويتك لإنهاء صلاحية رمز الوصول «{ $name }»
confirm-to-invite = أكّد هويتك لدعوة شخص
confirm-to-withdraw = أكّد هويتك لسحب دعوة
confirm-to-change-group = أكّد هويتك لتعديل المجموعة
confirm-to-change-app = أكّد هويتك لتعديل التطبيق
confirm-to-change-access = أكّد هويتك لتعديل قواعد الوصول
confirm-to-change-settings = أكّد هويتك لتعديل الإعدادات
confirm-to-approve = أكّد هويتك للموافقة على { $email }
confirm-to-disable = أكّد هويتك لتعطيل { $email }
confirm-to-enable = أكّد هويتك لتفعيل { $email }
confirm-to-make-admin = أكّد هويتك لتعيين { $email } مسؤولًا
confirm-to-remove-admin = أكّد هويتك لسحب دور المسؤول من { $email }
confirm-to-reset-factors = أكّد هويتك لإزالة مفاتيح المرور والتطبيق والرموز من حساب { $email }
confirm-to-sign-out-user = أكّد هويتك لتسجيل خروج { $email }
confirm-to-recover-user = أكّد هويتك لتمكين { $email } من تعيين كلمة مرور جديدة
confirm-to-delete-user = أكّد هويتك لحذف { $email }
confirm-to-set-groups = أكّد هويتك لتعديل مجموعات { $email }
confirm-to-change-user = أكّد هويتك لتعديل حساب { $email }
confirm-why = هذا يحمي { $email } إذا استخدم شخص آخر متصفحك.
confirm-code = الرمز من تطبيق المصادقة، أو رمز استرداد
confirm-password = كلمة المرور
confirm-continue = متابعة
confirm-with-provider = المتابعة باستخدام { $provider }
confirm-by-mail = يمكنك التأكيد أيضًا برابط في رسالة تُرسل إلى { $email }.
confirm-send-mail = إرسال الرسالة
confirm-use-code = التأكيد بالرمز
confirm-mailed = أرسلنا رسالة إلى { $email }. افتح الرابط الوارد فيها في هذا المتصفح، ثم تابع هنا.
confirm-no-password = ليس لهذا الحساب كلمة مرور بعد. عيّن واحدة عبر رابط يعطيك إياه المسؤول، ثم أكّد هويتك بها.
confirm-no-password-command = على الخادم، يعرض هذا الأمر الرابط: <code>{ $command }</code>
confirm-wrong-password = هذه ليست كلمة مرورك.
confirm-wrong-code = هذا الرمز غير صحيح، أو سبق استخدامه.
confirm-wrong-passkey = لم يُقبل مفتاح المرور هذا.

confirm-factor-title = { $step ->
    [true] تفعيل التحقق بخطوتين
   *[false] تأكيد مفتاح المرور
}
confirm-factor-explained = { $step ->
    [true] من الآن فصاعدًا، سيتطلب تسجيل الدخول أيضًا مفتاح المرور أو التطبيق الذي أضفته للتو. إذا لم تُضف أيًّا منهما، فهناك شخص آخر يعرف كلمة مرورك: غادر هذه الصفحة وغيّر كلمة المرور.
   *[false] بعد ذلك يُحتسب عاملَي تحقق، ويبقى عند تغيير كلمة المرور. إذا لم تُضف مفتاح مرور، فهناك شخص آخر يعرف كلمة مرورك: غادر هذه الصفحة وغيّر كلمة المرور.
}
confirm-factor-code = الرمز من تطبيقك الجديد، أو رمز استرداد جديد
confirm-factor-code-hint = يعمل كل رمز مرة واحدة. إذا كان تطبيقك لا يزال يعرض الرمز الذي أدخلته من قبل، فانتظر الرمز التالي.
confirm-factor-submit = تأكيد
confirm-factor-with-passkey = التأكيد بمفتاح المرور الجديد

## Passwords, passkeys, authenticator apps and recovery codes of an account.

offer-title = سجّل الدخول أسرع في المرة القادمة
offer-explained = باستخدام مفتاح مرور، تسجّل الدخول ببصمة إصبعك أو وجهك أو رقم PIN لهذا الجهاز. وتبقى كلمة مرورك صالحة.
offer-accept = إنشاء مفتاح مرور
offer-effects = لا تنشئه إلا على جهاز خاص بك. يؤدي إنشاؤه إلى تسجيل خروجك من أجهزتك الأخرى، هذه المرة فقط.
offer-confirm = بعد ذلك، افتح الرابط الذي نرسله إلى بريدك الإلكتروني. وإلى أن تفعل، يبقى مفتاح المرور غير مؤكَّد، ويؤدي تعيين كلمة مرور جديدة إلى إزالته.
offer-decline = لا، شكرًا، متابعة
offer-decline-to = لا، شكرًا، المتابعة إلى { $service }

lost-title = هل فقدت جهازك؟
lost-codes-left = { $count ->
    [0] سجّلت الدخول بآخر رمز استرداد لديك.
    [zero] سجّلت الدخول برمز استرداد. لم يبقَ أي رمز.
    [one] سجّلت الدخول برمز استرداد. بقي رمز واحد.
    [two] سجّلت الدخول برمز استرداد. بقي رمزان.
    [few] سجّلت الدخول برمز استرداد. بقيت { $count } رموز.
    [many] سجّلت الدخول برمز استرداد. بقي { $count } رمزًا.
   *[other] سجّلت الدخول برمز استرداد. بقي { $count } رمز.
}
lost-choose = اختر ما فقدته حتى لا يتمكن أحد غيرك من استخدامه.
lost-device = { $kind ->
    [passkey] مفتاح المرور <strong>{ $name }</strong>، تاريخ الإضافة: { $added }
   *[totp] <strong>تطبيق المصادقة</strong>، تاريخ الإضافة: { $added }
}
lost-replace = استبداله بمفتاح مرور جديد
lost-remove = إزالته فقط
lost-remove-hint = { $required ->
    [true] يجب أن يبقى مفتاح مرور أو تطبيق واحد. يمكنك أيضًا <app>إعداد تطبيق مصادقة جديد</app>.
   *[false] إذا اكتفيت بإزالة آخر مفتاح مرور أو تطبيق لديك، فسيتوقف التحقق بخطوتين. يمكنك أيضًا <app>إعداد تطبيق مصادقة جديد</app>.
}
lost-nothing-chosen = اختر أولًا ما فقدته.
lost-nothing = لم أفقد شيئًا، متابعة
lost-nothing-to = لم أفقد شيئًا، المتابعة إلى { $service }

security-title = الأمان
security-continue-to = المتابعة إلى { $service }
security-did-password = تم تغيير كلمة المرور، وانتهت جلساتك الأخرى.
security-did-disconnected = تم تغيير كلمة المرور، وانتهت جلساتك الأخرى. أُلغي ربط حساباتك الخارجية: اربطها من جديد إذا كنت تسجّل الدخول بها. تعود المجموعات المستمدة منها عندما تسجّل الدخول بها في المرة القادمة.
security-did-added = يمكنك تسجيل الدخول به من الآن فصاعدًا. انتهت جلساتك الأخرى.
security-did-removed = تمت الإزالة، وانتهت جلساتك الأخرى.
security-did-chosen = تم حفظ اختيارك، وانتهت جلساتك الأخرى.
security-did-mail = أرسلنا إليك رسالة بريد إلكتروني. افتح الرابط الوارد فيها لإكمال العملية.
security-did-confirmed = تم تأكيده، وأصبح معتمدًا من الآن فصاعدًا.
security-did-confirm-nothing = لا يوجد ما يحتاج إلى تأكيد: فقد أُزيل ما أضفته.
security-did-shown = عُرضت هذه الرموز مرة واحدة. أنشئ رموزًا جديدة إذا لم تحفظها.
security-did-proved = شكرًا لك. أدخل الآن كلمة المرور الجديدة.
security-did-recovered = تم تعيين كلمة المرور. أُزيلت مفاتيح المرور والتطبيق ورموز الاسترداد، ولذلك توقف التحقق بخطوتين. أضف مفتاح مرور أو تطبيقًا من جديد.
security-did-expired = استغرق ذلك وقتًا أطول من المسموح. يُرجى البدء من جديد.
security-factor-required = يشترط { $name } طريقة ثانية لتأكيد هويتك. أضف مفتاح مرور أو تطبيق مصادقة للمتابعة.
security-mail-title = بقيت خطوة واحدة
security-mail-passkey = يمكنك بالفعل تسجيل الدخول بمفتاح المرور الجديد. للاحتفاظ به عند تغيير كلمة المرور، ولاستخدامه في التحقق بخطوتين، افتح الرابط في الرسالة المرسلة إلى { $email }.
security-mail-second-step = افتح الرابط في الرسالة التي أرسلناها إلى { $email }. عندئذٍ يُعتمد ما أضفته، ولن تعود كلمة المرور وحدها كافية.
security-mail-again = إعادة إرسال الرسالة
security-mail-missing = إذا لم تصلك رسالة، فاطلب من المسؤول رابطًا لتعيين كلمة مرور جديدة. وما تضيفه بعد ذلك مباشرةً يُعتمد على الفور.
security-next-title = تسجيل دخولك القادم
security-next-plain = { $password ->
    [true] تكفي كلمة المرور.
   *[false] ليس لديك كلمة مرور ولا مفتاح مرور. أضف أحدهما لتتمكن دائمًا من تسجيل الدخول هنا.
}
security-next-passkey = { $password ->
    [true] استخدم مفتاح مرور أو كلمة المرور. يكفي أحدهما.
   *[false] استخدم مفتاح مرور. تعمل طرق تسجيل الدخول الأخرى لديك من دونه.
}
security-next-demanded-passkey = { $app ->
    [true] يكفي مفتاح المرور. أما بعد كلمة المرور فتحتاج أيضًا إلى مفتاح مرور أو رمز من تطبيقك.
   *[false] يكفي مفتاح المرور. أما كلمة المرور وحدها فلا تكفي: على جهاز ليس فيه مفتاح مرور، تحتاج أيضًا إلى رمز استرداد.
}
security-next-demanded-app = بعد كلمة المرور، تحتاج إلى رمز من تطبيق المصادقة.
security-step-on = التحقق بخطوتين مفعَّل
security-step-off = التحقق بخطوتين متوقف
security-step-explained = مع التحقق بخطوتين، لا يستطيع شخص آخر تسجيل الدخول حتى لو عرف كلمة مرورك. وستحتاج عندئذٍ إلى مفتاح مرور أو رمز استرداد على كل جهاز.
security-step-demand = تفعيل التحقق بخطوتين
security-step-end = إيقاف التحقق بخطوتين
security-step-end-question = عندئذٍ تكفي كلمة المرور وحدها لتسجيل الدخول، لك ولأي شخص آخر يعرفها. ستنتهي جميع جلساتك الأخرى.
security-step-end-yes = نعم، أوقفه
security-step-by-policy = يشترط { $name } التحقق بخطوتين.
security-step-impossible = لاستخدام التحقق بخطوتين بعد كلمة المرور، أضف مفتاح مرور أو تطبيق مصادقة وأكّده.
security-added = تاريخ الإضافة: { $added }
security-added-used = تاريخ الإضافة: { $added }، آخر استخدام: { $used }
security-unconfirmed = غير مؤكَّد
security-remove = إزالة
security-remove-yes = نعم، أزِله
security-passkeys-title = مفاتيح المرور
security-passkeys-explained = سجّل الدخول ببصمة إصبعك أو وجهك أو رقم PIN لجهازك. يحلّ مفتاح المرور محل كلمة المرور والرمز. لا يمكن تخمينه، ولا يمكن للصفحات المزيفة سرقته.
security-passkey-add = إضافة مفتاح مرور
security-passkey-required = تحتاج إليه هنا. لإزالته، أضف أولًا مفتاح مرور آخر أو تطبيقًا.
security-passkey-remove-question = لن تتمكن بعد الآن من تسجيل الدخول بمفتاح المرور هذا. ستنتهي جميع جلساتك الأخرى.
security-app-title = تطبيق المصادقة
security-app-explained = يعرض تطبيق على هاتفك رمزًا جديدًا كل 30 ثانية، تُدخله بعد كلمة المرور.
security-app-add = إضافة تطبيق مصادقة
security-app-move = الانتقال إلى تطبيق آخر
security-app-required = تحتاج إليه هنا. لإزالته، أضف أولًا مفتاح مرور.
security-app-remove-question = لن تتمكن بعد الآن من تسجيل الدخول برموز هذا التطبيق. ستنتهي جميع جلساتك الأخرى.
security-codes-title = رموز الاسترداد
security-codes-explained = إذا فقدت جهازك، يحلّ كل رمز من هذه الرموز محله مرة واحدة في التحقق بخطوتين.
security-codes-few = لم يبقَ من رموزك إلا القليل. أنشئ رموزًا جديدة قبل أن تحتاج إليها.
security-codes-none = ليس لديك رموز. أنشئ رموزًا قبل أن تحتاج إليها.
security-codes-left = الرموز المتبقية: { $count }، تاريخ الإنشاء: { $made }
security-codes-new = إنشاء رموز جديدة
security-codes-new-question = ستتوقف رموزك الحالية عن العمل.
security-codes-new-yes = نعم، أنشئ رموزًا جديدة
security-providers-title = الحسابات الخارجية
security-providers-explained = سجّل الدخول بحساب لديك بالفعل.
security-connected = تاريخ الربط: { $connected }
security-connected-used = تاريخ الربط: { $connected }، آخر استخدام: { $used }
security-provider-connect = ربط { $provider }
security-provider-remove-question = { $waiting ->
    [true] لن تتمكن بعد الآن من تسجيل الدخول بحساب { $provider } هذا. ستنتهي جميع جلساتك الأخرى، وستُزال طرق تسجيل الدخول التي لم تؤكدها بالبريد بعد.
   *[false] لن تتمكن بعد الآن من تسجيل الدخول بحساب { $provider } هذا. ستنتهي جميع جلساتك الأخرى.
}
security-password-title = كلمة المرور
security-password-explained = { $password ->
    [true] يؤدي تعيين كلمة مرور جديدة إلى إنهاء جميع جلساتك الأخرى.
   *[false] أنت تسجّل الدخول من دون كلمة مرور. إذا عيّنت واحدة، فستنتهي جميع جلساتك الأخرى.
}
security-password-disconnects = ويؤدي ذلك أيضًا إلى إلغاء ربط حساباتك الخارجية. يمكنك ربطها من جديد لاحقًا. تعود المجموعات المستمدة منها عندما تسجّل الدخول بها في المرة القادمة.
security-password-removes = ويؤدي ذلك أيضًا إلى إزالة طرق تسجيل الدخول التي لم تؤكدها بالبريد بعد.
security-password-keeps = تبقى مفاتيح المرور الأخرى: أزِل أي مفتاح مرور لا تعرفه.
security-password-current = كلمة المرور الحالية
security-password-in-directory = كلمة مرورك هي المسجّلة في دليل مؤسستك. غيّرها هناك.
security-password-new = كلمة المرور الجديدة
security-password-change = تغيير كلمة المرور
security-password-set = تعيين كلمة المرور
security-password-end-tokens = { $count ->
    [zero] إنهاء صلاحية ما لديّ من رموز وصول ومفاتيح وروابط ضيوف أيضًا (عددها { $count }): سيفقد كل من يستخدمها إمكانية الوصول
    [one] إنهاء صلاحية رمز الوصول أو المفتاح أو رابط الضيف الخاص بي أيضًا: سيفقد كل من يستخدمه إمكانية الوصول
    [two] إنهاء صلاحية ما لديّ من رموز وصول ومفاتيح وروابط ضيوف أيضًا (عددها { $count }): سيفقد كل من يستخدمها إمكانية الوصول
    [few] إنهاء صلاحية ما لديّ من رموز وصول ومفاتيح وروابط ضيوف أيضًا (عددها { $count }): سيفقد كل من يستخدمها إمكانية الوصول
    [many] إنهاء صلاحية ما لديّ من رموز وصول ومفاتيح وروابط ضيوف أيضًا (عددها { $count }): سيفقد كل من يستخدمها إمكانية الوصول
   *[other] إنهاء صلاحية ما لديّ من رموز وصول ومفاتيح وروابط ضيوف أيضًا (عددها { $count }): سيفقد كل من يستخدمها إمكانية الوصول
}
security-wrong-password = هذه ليست كلمة مرورك الحالية.

new-passkey-explained = سيطلب جهازك بصمة إصبعك أو وجهك أو رقم PIN الخاص به. لا يغادر أيٌّ منها الجهاز.
new-passkey-next-time = { $compulsory ->
    [true] في المرة القادمة، ستسجّل الدخول بمفتاح المرور. كلمة المرور وحدها لا تكفي.
   *[false] في المرة القادمة، ستسجّل الدخول بمفتاح المرور. وعلى الأجهزة الأخرى، تسجّل الدخول كما في السابق.
}
new-passkey-name = الاسم
new-passkey-name-hint = للتمييز بين مفاتيح المرور، مثل: الهاتف
new-passkey-submit = إنشاء مفتاح المرور
new-passkey-unsupported = إذا لم يظهر زر، فهذا المتصفح لا يدعم مفاتيح المرور. <app>أضف تطبيق مصادقة بدلًا من ذلك</app>

new-app-next-time = بعد ذلك، ستحتاج إلى رمز منه بعد كلمة المرور.
new-app-replaces = سيحلّ محل تطبيقك الحالي، وستتوقف رموز ذلك التطبيق عن العمل.
new-app-scan = امسح هذا الرمز ضوئيًا بتطبيق مصادقة. كثير من تطبيقات إدارة كلمات المرور تصلح لذلك أيضًا.
new-app-qr = رمز QR لتطبيق المصادقة
new-app-here = هل التطبيق على هذا الجهاز؟ <open>افتحه هنا</open>، أو أدخل هذا المفتاح:
new-app-wait = انتظر حتى يعرض تطبيقك الرمز التالي. إذا لم يعرض رمزًا لهذا الموقع، <again>فابدأ من جديد</again>.
new-app-code = الرمز الذي يعرضه التطبيق الآن
new-app-submit = إضافة التطبيق

recovery-codes-title = رموز الاسترداد الخاصة بك
recovery-codes-explained = تحلّ محل الجهاز المفقود في التحقق بخطوتين. يعمل كل رمز مرة واحدة. <strong>لن تُعرض إلا الآن.</strong>
recovery-codes-owner = { $name }، { $email }
recovery-codes-save = احفظها في مدير كلمات المرور، أو اطبع هذه الصفحة.
recovery-codes-wait = بقيت خطوة واحدة: افتح الرابط في الرسالة التي أرسلناها إلى { $email }.
recovery-codes-saved = لقد حفظتها

## The other pages of one's own account.

account-title = حسابك

account-tab-profile = الملف الشخصي
account-tab-security = الأمان
account-tab-sessions = الجلسات
account-tab-apps = التطبيقات
account-tab-tokens = رموز الوصول

account-home-welcome-name = مرحبًا، { $name }
account-home-welcome = مرحبًا
account-home-lead = أنت مسجّل الدخول على كل خادم يشترك في هذه الجلسة.
account-home-waits = حسابك في انتظار الموافقة. يمكنك فتح الخدمات التي تعتمد على تسجيل الدخول هذا بعد أن يوافق عليه مسؤول.
account-home-name = الاسم
account-home-email = البريد الإلكتروني
account-home-to-demo = إلى العرض التجريبي

account-profile-waits = حسابك في انتظار الموافقة. يمكنك استخدام هذه الصفحة. ويمكنك فتح الخدمات التي تعتمد على تسجيل الدخول هذا بعد أن يوافق مسؤول على حسابك.
account-profile-name = الاسم
account-profile-unsaved = لم يُحفظ اسمك بعد لأنه لزم تسجيل الدخول مرة أخرى. راجعه ثم احفظه.
account-profile-save-names = حفظ الاسم
account-profile-details = التفاصيل
account-profile-username-hint = يمكنك تسجيل الدخول به.
account-profile-fixed = يمكن للمسؤول تغيير هذا.
account-profile-in-directory = يأتي اسمك وعنوان بريدك الإلكتروني من دليل مؤسستك. غيّرهما هناك.
account-profile-save-details = حفظ التفاصيل

account-email = عنوان البريد الإلكتروني
account-email-confirmed = مؤكَّد
account-email-unconfirmed = غير مؤكَّد
account-email-confirm = لم يتم تأكيد هذا العنوان بعد، لذا لا تراه الخدمات. <send>إرسال رسالة لتأكيده</send>
account-email-admin-confirms = ترى الخدمات عنوانك بعد أن يؤكد مسؤول أنه لك.
account-email-hint = { $mail ->
    [true] تسجّل الدخول به. عند تغييره، نرسل إليك رابطًا لتأكيد العنوان الجديد.
   *[false] تسجّل الدخول به.
}
account-email-change = تغيير العنوان

account-data = بياناتك
account-data-hint = أنت عضو منذ { $date }. يحتوي الملف على بيانات حسابك، ولا يشمل سجل نشاطك. وتحتفظ الخدمات ببياناتها الخاصة.
account-data-download = تنزيل بياناتك

account-delete = حذف الحساب
account-delete-question = يؤدي هذا إلى حذف حسابك وإنهاء جميع جلساتك ورموز الوصول الخاصة بك. لا يمكن التراجع عن ذلك.
account-delete-which = أنت على وشك حذف الحساب { $email }.
account-delete-yes = نعم، احذف حسابي

account-deleted = تم حذف حسابك
account-deleted-lead = تم تسجيل خروجك من كل مكان. لكن قد تبقى جلستك مفتوحة في بعض التطبيقات. قد تحتفظ الخدمات التي استخدمتها ببيانات لديها: اطلب منها حذفها.
account-deleted-to-start = الانتقال إلى البداية

account-connect-title = ربط حساب
account-connect-question = هل تريد ربط حسابك لدى { $provider }؟
account-connect-effect = من الآن فصاعدًا، يمكنك استخدامه لتسجيل الدخول إلى { $email }. ستنتهي جلساتك الأخرى. لا تتابع إلا إذا كان هذا الحساب لدى { $provider } لك.
account-connect = ربط
account-connect-not-now = ليس الآن

account-sessions = أماكن تسجيل دخولك
account-sessions-hint = أنهِ أي جلسة لا تعرفها، ثم <change>غيّر كلمة المرور</change>.
account-sessions-short-for-roles = تحصل الحسابات التي لها دور، مثل هذا الحساب، على جلسة قصيرة هنا دائمًا، حتى مع «البقاء مسجّل الدخول على هذا الجهاز».
account-sessions-current = هذه الجلسة
account-sessions-end-others = إنهاء جميع الجلسات الأخرى
account-sessions-end-question = يؤدي هذا إلى تسجيل خروجك من كل مكان إلا هنا. لكن قد تبقى جلستك مفتوحة في بعض التطبيقات.
account-sessions-end-yes = نعم، أنهِها

account-apps-title = التطبيقات المرتبطة
account-apps = التطبيقات التي تعرف هويتك
account-apps-none = لا توجد تطبيقات مرتبطة
account-apps-hint = سجّلت الدخول إلى هذه التطبيقات بهذا الحساب. إذا أنهيت وصول تطبيق، فقد يُبقيك مسجّل الدخول حتى تنتهي جلسته الخاصة. يمكنك تسجيل الدخول إليه مرة أخرى في أي وقت.
account-apps-current = هذه الجلسة
account-apps-since = { $offline ->
    [true] منذ { $date }، ويستمر الوصول حتى وأنت غير مسجّل الدخول
   *[false] منذ { $date }
}
account-apps-receives = يحصل على
account-apps-end = إنهاء وصول { $app }
account-apps-none-hint = تظهر هنا التطبيقات التي تسجّل الدخول إليها بهذا الحساب.

account-tokens = رموز الوصول الخاصة بك
account-tokens-none = لا توجد رموز وصول بعد
account-tokens-new = { $kind ->
    [key] مفتاحك الجديد
    [guest_link] رابط الضيف الجديد
   *[token] رمز الوصول الجديد
}
account-tokens-copy = انسخه الآن: لن يُعرض إلا مرة واحدة.
account-tokens-hint = تتيح رموز الوصول للبرامج التصرف نيابةً عنك من دون كلمة مرورك. يبقى رمز الوصول صالحًا حتى تنتهي مدته أو تُنهيه أنت. عند تغيير كلمة المرور، تختار ما إذا كانت رموز الوصول ستنتهي أيضًا. أما إعادة تعيين كلمة المرور عبر رابط فتُنهي هذه الرموز.
account-tokens-until = النطاق: { $scopes }، حتى { $date }
account-tokens-endless = النطاق: { $scopes }، بلا تاريخ انتهاء
account-tokens-used = تاريخ الإنشاء: { $created }، آخر استخدام: { $used }
account-tokens-unused = تاريخ الإنشاء: { $created }، لم يُستخدم قط
account-tokens-end = { $kind ->
    [key] إنهاء صلاحية المفتاح { $name }
    [guest_link] إنهاء صلاحية رابط الضيف { $name }
   *[token] إنهاء صلاحية رمز الوصول { $name }
}
account-tokens-create-title = إنشاء رمز وصول
account-tokens-name = الاسم
account-tokens-valid-for = مدة الصلاحية
account-tokens-year = سنة
account-tokens-never = إلى أن أُنهيه
account-tokens-scopes = ما المسموح له به؟
account-tokens-scope-profile = الاطلاع على هويتك
account-tokens-scope-sessions = عرض جلساتك وإنهاؤها
account-tokens-scope-admin = التصرف بصفة مسؤول
account-tokens-scope-settings = تعديل الإعدادات والمجموعات والتطبيقات
account-tokens-scope-people = إدارة حسابات الأشخاص في حدود ما يسمح به دورك
account-tokens-scope-read-settings = قراءة الإعدادات والمجموعات والتطبيقات
account-tokens-scope-activity = قراءة سجل التدقيق
account-tokens-create = إنشاء رمز الوصول

account-keys = مفاتيح التطبيقات
account-keys-hint = المفتاح مخصص لتطبيق هاتف أو برنامج لا يمكنه عرض صفحة تسجيل الدخول. وهو يفتح لك تطبيقًا واحدًا، ولا شيء غيره.
account-keys-how = إذا طلب البرنامج اسم مستخدم وكلمة مرور، فأدخل أي اسم، وأدخل هذا المفتاح في خانة كلمة المرور. وإذا كان يتيح إضافة ترويسة (header)، فسمِّها Sojourn-Token واجعل هذا المفتاح قيمتها.
account-keys-create-title = إنشاء مفتاح
account-keys-only = عنوان التطبيق
account-keys-only-hint = مثل photos.example.com، أو files.example.com/dav لهذا الجزء فقط.
account-keys-name-hint = أين تستخدمه، مثل «هاتفي».
account-keys-create = إنشاء المفتاح

account-guest-links = روابط الضيوف
account-guest-links-hint = يتيح رابط الضيف لمن ليس لديهم حساب الاطلاع على صفحة يمكنك فتحها. وعندما تُنهي صلاحيته، يفقدون إمكانية الوصول فورًا.
account-guest-links-how = لا ترسله إلا إلى من يحق لهم رؤية الصفحة: يمكن لأي شخص لديه الرابط استخدامه.
account-guest-links-left = { $count ->
    [0] لم تبقَ مرات استخدام. لا يزال بإمكان الضيوف الذين فتحوه الوصول.
    [zero] بقيت { $count } مرة استخدام من أصل { $all }
    [one] بقيت مرة استخدام واحدة من أصل { $all }
    [two] بقيت مرتا استخدام من أصل { $all }
    [few] بقيت { $count } مرات استخدام من أصل { $all }
    [many] بقيت { $count } مرة استخدام من أصل { $all }
   *[other] بقيت { $count } مرة استخدام من أصل { $all }
}
account-guest-links-create-title = إنشاء رابط ضيف
account-guest-links-url = عنوان URL للصفحة
account-guest-links-url-hint = انسخه من متصفحك. يمكن للضيوف أيضًا فتح كل ما يندرج تحته، مثل ‎/2026/may تحت ‎/2026. ما يأتي بعد ? أو # لا يقيّد وصولهم.
account-guest-links-also = أجزاء أخرى من التطبيق
account-guest-links-also-hint = إذا كانت الصفحة تحتاج إلى صور أو أنماط من مكان آخر، فاذكر تلك الأجزاء، مثل ‎/assets /images.
account-guest-links-uses = كم مرة يمكن استخدامه؟
account-guest-links-uses-hint = يسمح كل استخدام بدخول متصفح واحد، حتى تنتهي صلاحية الرابط.
account-guest-links-name-hint = لا يراه الضيوف.
account-guest-links-create = إنشاء رابط الضيف

guest-title = تمت مشاركة صفحة معك
guest-lead = يتيح لك هذا الرابط فتح صفحة على { $host } من دون حساب، حتى { $date }.
guest-uses = { $count ->
    [zero] لا يمكن استخدامه مرة أخرى.
    [one] يمكن استخدامه مرة واحدة أخرى. افتحه في المتصفح الذي تريد رؤية الصفحة فيه.
    [two] يمكن استخدامه مرتين أخريين.
    [few] يمكن استخدامه { $count } مرات أخرى.
    [many] يمكن استخدامه { $count } مرة أخرى.
   *[other] يمكن استخدامه { $count } مرة أخرى.
}
guest-open = فتح الصفحة
guest-again = هل استخدمت هذا الرابط في هذا المتصفح من قبل؟ <page>انتقل إلى الصفحة مباشرةً</page>
guest-used-title = نفدت مرات استخدام هذا الرابط
guest-used-text = لا يمكنه السماح بدخول متصفح آخر. اطلب رابطًا جديدًا ممن أرسله.
guest-invalid-title = هذا الرابط لا يعمل
guest-invalid-text = انتهت مدته، أو أُنهيت صلاحيته، أو هو غير مكتمل. اطلب رابطًا جديدًا ممن أرسله.

account-did-details = تم حفظ تفاصيلك.
account-did-names = تم حفظ اسمك.
account-did-address = تم تغيير عنوان بريدك الإلكتروني إلى { $email }.
account-did-email = تم تأكيد عنوان بريدك الإلكتروني.
account-did-proved = شكرًا لك. أدخل الآن عنوان البريد الإلكتروني الجديد.
account-did-end-session = انتهت الجلسة.
account-did-end-others = انتهت جميع جلساتك الأخرى.
account-did-gone = كانت الجلسة قد انتهت بالفعل.
account-did-end-app = لم يعد بإمكان التطبيق الوصول إلى حسابك.
account-did-shown = يُعرض رمز الوصول أو المفتاح أو رابط الضيف الجديد لمدة خمس دقائق فقط. إذا لم تحفظه، فأنهِه وأنشئ آخر.
account-did-end-token = لم يعد رمز الوصول صالحًا.
account-did-end-key = لم يعد المفتاح صالحًا.
account-did-end-guest-link = لم يعد رابط الضيف صالحًا، وفقد ضيوفه إمكانية الوصول.

account-wrong-lifetime = اختر إحدى المدد المعروضة.

## The pages of administrators.

admin-history-deleted-admin = مسؤول حُذف حسابه
admin-history-operator = أمر على إحدى العُقد
admin-history-approved = تمت الموافقة
admin-history-verified = تمت الموافقة وتأكيد العنوان
admin-history-disabled = تم التعطيل
admin-history-enabled = تم التفعيل
admin-history-made-admin = تم تعيينه مسؤولًا
admin-history-removed-admin = تم سحب صلاحيات المسؤول
admin-history-reset-factors = تمت إزالة مفاتيح المرور والتطبيقات والرموز
admin-history-ended-sessions = تم إنهاء جميع الجلسات
admin-history-ended-session = تم إنهاء جلسة واحدة
admin-history-groups = تم تغيير المجموعات
admin-history-details = تم تغيير التفاصيل
admin-history-email = تم تغيير العنوان
admin-history-password = تم تعيين كلمة المرور
admin-history-link = تم إنشاء رابط لكلمة مرور جديدة

## The start page with the apps.

start-title = التطبيقات
start-heading = تطبيقاتك
start-waiting = حسابك في انتظار الموافقة. يمكنك فتح التطبيقات هنا بعد أن يوافق عليه مسؤول.
start-no-apps = لا توجد تطبيقات لحسابك بعد.
start-how-to-add = تظهر التطبيقات هنا عندما <add>تضيفها</add>، أو عندما تذكر قواعد الوصول أسماء مضيفيها.

## Signing in to apps, and what a proxy shows instead of a service.

oauth-consent-title = السماح لتطبيق
oauth-consent-heading = هل تريد المتابعة إلى { $app }؟
oauth-consent-lead = يريد { $app } معرفة هويتك. أنت مسجّل الدخول بحساب <strong>{ $email }</strong>.
oauth-consent-receives = سيحصل على:
oauth-consent-native = ستتابع في تطبيق على هذا الجهاز. لا تسمح بذلك إلا إذا كنت قد بدأت للتو تسجيل الدخول فيه.
oauth-consent-allow = السماح
oauth-consent-deny = عدم السماح
oauth-consent-other-account = ليس حسابك؟ <other>استخدام حساب آخر</other>
oauth-scope-openid = معرّف لحسابك
oauth-scope-profile = اسمك
oauth-scope-email = عنوان بريدك الإلكتروني
oauth-scope-groups = مجموعاتك
oauth-scope-offline = الوصول إلى هذه البيانات حتى بعد تسجيل خروجك
oauth-refused-title = لا يمكن لهذا التطبيق تسجيل دخولك
oauth-refused-text = التطبيق الذي أرسلك إلى هنا غير مُعدّ بشكل صحيح. أبلغ القائمين عليه.
oauth-denied-title = غير مسموح
oauth-denied-text = لا يملك حسابك إذن الوصول إلى { $app }.
oauth-denied-network = لا يمكنك فتح { $app } من الشبكة التي تستخدمها.
oauth-denied-hint = إذا كنت تحتاج إلى إذن الوصول، فاطلبه من المسؤول.
oauth-denied-back = العودة إلى { $app }
oauth-continue-at = ستتابع على { $host }.
oauth-departure-title = لحظة من فضلك
oauth-continue = متابعة
oauth-continue-in-app = ستتابع في التطبيق.
oauth-signed-out-title = تم تسجيل خروجك
oauth-signed-out-text = انتهت جلستك، هنا وفي التطبيقات التي تستخدم هذه الجلسة.
oauth-signed-out-no-way-back = يمكنك إغلاق هذه الصفحة. للقائمين على التطبيق: { $why }
oauth-sign-in-again = تسجيل الدخول مرة أخرى
oauth-request-too-long = طلب التطبيق أطول من المسموح.

proxy-signed-in-as = أنت مسجّل الدخول بحساب { $email }.
proxy-to-account = حسابك
proxy-to-server = تطبيقاتك
proxy-other-account = استخدام حساب آخر
proxy-waiting-title = في انتظار الموافقة
proxy-waiting-explanation = يجب أن يوافق مسؤول على حسابك قبل أن تتمكن من فتح هذه الصفحة.
proxy-waiting-for-app = يجب أن يوافق مسؤول على حسابك قبل أن تتمكن من فتح { $app }.
proxy-waiting-advice = يُرجى انتظار الموافقة، ثم إعادة تحميل هذه الصفحة.
proxy-forbidden-title = غير مسموح
proxy-forbidden-explanation = لا تملك إذن الوصول إلى هذه الصفحة.
proxy-forbidden-in-app = لا تملك إذن الوصول إلى هذه الصفحة في { $app }.
proxy-forbidden-advice = إذا كنت تحتاج إلى إذن الوصول، فاطلبه من المسؤول.
proxy-uncovered-explanation = لم يتم إعداد الوصول إلى هذه الصفحة، لذلك لا يمكن لأحد فتحها.
proxy-uncovered-advice = تحقّق من العنوان. إذا كان صحيحًا، فأبلغ المسؤول: يوضّح سجل الخادم ما يجب فعله.
proxy-network-explanation = لا يمكنك فتح هذه الصفحة من الشبكة التي تستخدمها.
proxy-network-advice = اتصل بشبكة مؤسستك أو بشبكة VPN الخاصة بها، ثم حاول مرة أخرى.
proxy-proof-required = تتطلب هذه الصفحة عامل تحقق ثانيًا أو تسجيل دخول حديثًا.
proxy-proof-explanation = يجب أن تؤكد هويتك أولًا، لذا لم يُحفظ ما أدخلته.
proxy-proof-advice = للاحتفاظ بما أدخلته، افتح الرابط في علامة تبويب جديدة وأكّد هويتك. ثم ارجع إلى الصفحة السابقة في علامة التبويب هذه، وأرسل النموذج مرة أخرى.
proxy-sign-in-advice = ستعود إلى هنا بعد ذلك.
proxy-form-explanation = لست مسجّل الدخول، لذا لم يُحفظ ما أدخلته.
proxy-form-advice = للاحتفاظ بما أدخلته، افتح الرابط في علامة تبويب جديدة وسجّل الدخول. ثم ارجع إلى الصفحة السابقة في علامة التبويب هذه، وأرسل النموذج مرة أخرى.
proxy-entry-title = تعذّر تسجيل دخولك هنا
proxy-cookies-explanation = لم يرسل متصفحك ملف تعريف الارتباط الذي يحتاج إليه { $host }.
proxy-cookies-advice = اسمح بملفات تعريف الارتباط لهذا الموقع، ثم أعد تحميل هذه الصفحة. إذا لم يُفد ذلك، فأبلغ القائمين عليه.
proxy-setup-explanation = أنت مسجّل الدخول، لكن { $host } غير مُعدّ لقبول ذلك.
proxy-setup-advice = يُرجى إبلاغ القائمين على هذا الموقع.
proxy-ambiguous-title = طلب غير واضح
proxy-ambiguous-advice = تحقّق من العنوان، أو ابدأ من الصفحة الرئيسية لهذا الموقع.
proxy-ambiguous-host = لا يمكن مقارنة مضيف هذا العنوان بقاعدة وصول.
proxy-ambiguous-path = مسار هذا العنوان يحتمل أكثر من تفسير، لذا رُفض الوصول.
proxy-upstream-down = يتعذّر الوصول إلى { $app } حاليًا.
proxy-upstream-busy = هناك طلبات كثيرة جدًا على { $app } حاليًا.
proxy-upstream-slow = استغرق الرد من { $app } وقتًا طويلًا جدًا. ربما نُفّذ طلبك وربما لم يُنفَّذ.

## Error pages, and errors that any form can have.

error-invalid-credentials = بيانات تسجيل الدخول غير صحيحة.
error-wait = محاولات كثيرة جدًا. يُرجى الانتظار لمدة { $duration }.
error-not-signed-in = لم يتم تسجيل الدخول.
error-invalid-token = رمز الوصول غير صالح أو انتهت صلاحيته.
error-proof-required = أكّد هويتك، ثم حاول مرة أخرى.
error-rate-limited = محاولات كثيرة جدًا. حاول مرة أخرى بعد { $seconds } ث.
error-store-full = مخزن الجلسات ممتلئ. لم يتغير شيء.
error-quota = تستهلك جلساتك أقصى قدر من الذاكرة مسموح به لعنوان IP أو حساب واحد. لم يتغير شيء. خزّن بيانات أقل، أو سجّل الخروج حيث لم تعد تحتاج إلى البقاء مسجّل الدخول.
error-cut-off = انقطع اتصال هذا الخادم بالخوادم الأخرى. لا يمكن تسجيل الدخول أو الخروج أو إجراء تغييرات حتى يعود الاتصال.
error-outcome-unknown = لا يُعرف ما إذا كان هذا قد نُفّذ. تحقّق قبل أن تحاول مرة أخرى.
error-starting = هذا الخادم قيد بدء التشغيل: { $reason }.
error-internal = خطأ داخلي. يُرجى إبلاغ مشغّل هذا الخادم بالمعرّف { $id }.

error-page-to-start = الانتقال إلى البداية
error-page-sign-in = تسجيل الدخول
error-page-retry-in = يُرجى المحاولة مرة أخرى بعد { $duration }.
error-page-retry-soon = يُرجى المحاولة مرة أخرى بعد قليل.
error-link-title = هذا الرابط لا يعمل
error-link-explanation = سبق استخدامه، أو انتهت صلاحيته.
error-link-advice = اطلب رابطًا جديدًا ممن أرسله.

error-400-title = طلب غير صالح
error-400-explanation = تنسيق الطلب غير صالح.
error-400-advice = ارجع وحاول مرة أخرى. إذا لم يُفد ذلك، فامسح ملفات تعريف الارتباط لهذا الموقع.
error-401-title = يُرجى تسجيل الدخول
error-401-explanation = هذه الصفحة مخصصة لمن سجّلوا الدخول.
error-403-title = غير مسموح
error-403-explanation = ليس لديك إذن للقيام بذلك.
error-403-advice = إذا وصلت عبر رابط من موقع آخر، فابدأ من الصفحة الرئيسية لهذا الموقع.
error-404-title = الصفحة غير موجودة
error-404-explanation = لا توجد صفحة على هذا العنوان. ربما نُقلت، أو سبق استخدام الرابط.
error-404-advice = تأكد من خلو العنوان من الأخطاء.
error-405-title = الطريقة غير مسموح بها
error-405-explanation = لا يدعم هذا العنوان طريقة الطلب هذه.
error-413-title = الحجم كبير جدًا
error-413-explanation = الطلب أكبر مما يقبله هذا الخادم.
error-413-advice = أرسل بيانات أقل.
error-415-title = نوع غير مدعوم
error-415-explanation = لا تقبل هذه الصفحة بيانات من هذا النوع.
error-422-title = إدخال غير صالح
error-422-explanation = إحدى القيم التي أرسلتها غير مسموح بها.
error-422-advice = ارجع وغيّرها.
error-429-title = محاولات كثيرة جدًا
error-429-explanation = تجاوز عدد المحاولات الحد المسموح.
error-429-advice = يُرجى الانتظار قليلًا ثم المحاولة مرة أخرى.
error-431-title = ملفات تعريف ارتباط كثيرة جدًا
error-431-explanation = يرسل متصفحك عددًا كبيرًا جدًا من ملفات تعريف الارتباط.
error-431-advice = احذف ملفات تعريف الارتباط لهذا الموقع وللمواقع الأخرى في نطاقه.
error-503-title = غير متاح مؤقتًا
error-503-explanation = تعذّر تنفيذ ذلك الآن. لم يتغير شيء.
error-503-advice = يُرجى المحاولة مرة أخرى لاحقًا.
error-504-title = النتيجة غير معروفة
error-504-explanation = استغرق الخادم وقتًا طويلًا جدًا. ربما نُفّذ طلبك وربما لم يُنفَّذ.
error-504-advice = تحقّق قبل أن تحاول مرة أخرى.
error-4xx-title = تم رفض الطلب
error-4xx-explanation = رفض الخادم هذا الطلب.
error-4xx-advice = ارجع وجرّب شيئًا آخر.
error-5xx-title = خطأ في الخادم
error-5xx-explanation = حدث خطأ داخلي. إذا استمر، فأبلغ مشغّل هذا الموقع.
error-5xx-advice = يمكنك المحاولة مرة أخرى.

error-cross-site = أُرسل هذا من موقع آخر.
error-public-url = فُتحت هذه الصفحة على عنوان لا يطابق إعداد public_url في الخادم. تلميح للمشغّل: اضبط public_url على العنوان الذي يراه المستخدمون.
error-no-page = لا توجد صفحة على هذا العنوان.
error-redirect = عنوان المتابعة غير صالح.
error-not-done = لم يتم التنفيذ: { $reason }
error-not-found = { $kind ->
    [app] لم يُعثر على التطبيق.
    [connected-account] لم يُعثر على الحساب المرتبط.
    [factor] لم يُعثر على عامل التحقق.
    [invitation] لم يُعثر على الدعوة.
    [link] لم يُعثر على الرابط.
    [provider] لم يُعثر على المزوّد.
    [session] لم يُعثر على الجلسة.
    [token] لم يُعثر على رمز الوصول.
    [user] لم يُعثر على المستخدم.
   *[other] لم يُعثر على { $name }.
}
error-outdated-form-title = تم تسجيل الدخول بحساب آخر
error-outdated-form-text = أنت الآن مسجّل الدخول بحساب { $email }. فُتحت الصفحة التي استخدمتها قبل ذلك، لذا لم يتغيّر شيء.
error-form-not-continued = لا يمكن متابعة هذا النموذج.

## Why something was not done. The JSON API and the command line show these too, in English.

refusal-fields-missing = يُرجى ملء جميع الحقول.
refusal-done-already = تم ذلك بالفعل، أو تغيّر حسابك للتو. يُرجى التحقق والمحاولة مرة أخرى.
refusal-account-changed = تم تعديل هذا الحساب للتو. يُرجى المحاولة مرة أخرى.
refusal-account-cookie = يتطلب هذا أيضًا ملف تعريف ارتباط الحساب الذي يُنشأ عند تسجيل الدخول. سجّل الدخول مرة أخرى للحصول عليه.
refusal-signup-needs-link = لإنشاء حساب هنا، اطلب أولًا رابطًا عبر البريد الإلكتروني.
refusal-email-taken = يوجد حساب بعنوان البريد الإلكتروني هذا بالفعل.
refusal-email-unchanged = هذا هو عنوان بريدك الإلكتروني بالفعل.
refusal-email-change-needs-proof = أضف أولًا مفتاح مرور أو تطبيقًا وأكّده، أو عيّن كلمة مرور جديدة عبر رابط يُرسل بالبريد.
refusal-only-admin = أنت المسؤول الوحيد. عيّن شخصًا آخر مسؤولًا أولًا.
refusal-login-unknown = لا يوجد حساب باسم المستخدم هذا، ويجب أن يحتوي عنوان البريد الإلكتروني على علامة @ واحدة.
refusal-first-name-missing = يُرجى إدخال اسمك الأول.
refusal-name-too-long = { $count ->
    [zero] يجب ألا يزيد الاسم على { $count } حرف.
    [one] يجب ألا يزيد الاسم على حرف واحد.
    [two] يجب ألا يزيد الاسم على حرفين.
    [few] يجب ألا يزيد الاسم على { $count } أحرف.
    [many] يجب ألا يزيد الاسم على { $count } حرفًا.
   *[other] يجب ألا يزيد الاسم على { $count } حرف.
}
refusal-name-control = يجب ألا يحتوي الاسم على أحرف تحكم.
refusal-username-missing = يُرجى اختيار اسم مستخدم.
refusal-username-characters = لا يجوز أن يحتوي اسم المستخدم إلا على الأحرف من a إلى z والأرقام والنقاط و - و _.
refusal-username-first-sign = يجب ألا يبدأ اسم المستخدم بنقطة أو بالعلامة -.
refusal-username-first-letter = يجب أن يبدأ اسم المستخدم بحرف.
refusal-username-signs = يجب أن تأتي النقاط والعلامتان - و _ منفردة بين أحرف أو أرقام.
refusal-username-taken = اسم المستخدم هذا محجوز، أو كان لشخص آخر. يُرجى اختيار اسم آخر.
refusal-username-too-long = { $count ->
    [zero] يجب ألا يزيد اسم المستخدم على { $count } حرف.
    [one] يجب ألا يزيد اسم المستخدم على حرف واحد.
    [two] يجب ألا يزيد اسم المستخدم على حرفين.
    [few] يجب ألا يزيد اسم المستخدم على { $count } أحرف.
    [many] يجب ألا يزيد اسم المستخدم على { $count } حرفًا.
   *[other] يجب ألا يزيد اسم المستخدم على { $count } حرف.
}
refusal-attribute-fixed = لا يمكن تغيير هذا إلا عن طريق مسؤول.
refusal-attribute-too-long = { $count ->
    [zero] يجب ألا تزيد قيمة { $label } على { $count } حرف.
    [one] يجب ألا تزيد قيمة { $label } على حرف واحد.
    [two] يجب ألا تزيد قيمة { $label } على حرفين.
    [few] يجب ألا تزيد قيمة { $label } على { $count } أحرف.
    [many] يجب ألا تزيد قيمة { $label } على { $count } حرفًا.
   *[other] يجب ألا تزيد قيمة { $label } على { $count } حرف.
}
refusal-attribute-number = يجب أن تكون قيمة { $label } عددًا، مثل 5 أو 2.5.
refusal-attribute-boolean = يجب أن تكون قيمة { $label } نعم أو لا.
refusal-attribute-list = يجب أن تكون قيمة { $label } قائمة تفصل بين عناصرها فواصل (,).
refusal-attribute-json = يجب أن تكون قيمة { $label } بتنسيق JSON صالح.
refusal-attribute-control = يجب ألا تحتوي قيمة { $label } على فواصل أسطر أو أحرف تحكم.
refusal-password-too-short = { $count ->
    [zero] يجب ألا تقل كلمة المرور عن { $count } حرف.
    [one] يجب ألا تقل كلمة المرور عن حرف واحد.
    [two] يجب ألا تقل كلمة المرور عن حرفين.
    [few] يجب ألا تقل كلمة المرور عن { $count } أحرف.
    [many] يجب ألا تقل كلمة المرور عن { $count } حرفًا.
   *[other] يجب ألا تقل كلمة المرور عن { $count } حرف.
}
refusal-password-too-long = { $count ->
    [zero] يجب ألا يزيد طول كلمة المرور على { $count } بايت.
    [one] يجب ألا يزيد طول كلمة المرور على بايت واحد.
    [two] يجب ألا يزيد طول كلمة المرور على { $count } بايت.
    [few] يجب ألا يزيد طول كلمة المرور على { $count } بايت.
    [many] يجب ألا يزيد طول كلمة المرور على { $count } بايت.
   *[other] يجب ألا يزيد طول كلمة المرور على { $count } بايت.
}
refusal-password-trivial = يجب ألا تكون كلمة المرور حرفًا واحدًا مكررًا أو تسلسلًا بسيطًا.
refusal-password-common = كلمة المرور هذه شائعة جدًا: يجرّبها المهاجمون أولًا.
refusal-password-known-words = يجب ألا تتكون كلمة المرور من عنوان بريدك الإلكتروني أو اسم هذا الموقع.
refusal-password-site-name = كلمة المرور هذه سهلة التخمين جدًا: فهي اسم هذا الموقع مع إضافة بسيطة.
refusal-password-wrong = كلمة المرور الحالية غير صحيحة.
refusal-password-unchanged = يجب أن تختلف كلمة المرور الجديدة عن الحالية.
refusal-password-changed = تم تغيير كلمة المرور للتو. يُرجى المحاولة مرة أخرى.
refusal-tokens-full = الحد الأقصى لمجموع رموز الوصول والمفاتيح وروابط الضيوف في الحساب هو { $count }. أنهِ صلاحية أحدها أولًا.
refusal-token-name = أعطه اسمًا لتتعرف عليه لاحقًا.
refusal-logo = اختر ملف SVG أو PNG أو WebP أو JPEG لا يزيد حجمه على { $size } كيبيبايت.
refusal-settings-too-large = سيصبح حجم الإعدادات كبيرًا جدًا. الحد الأقصى لها { $settings } ميبيبايت، ولجميع الشعارات معًا { $logos } ميبيبايت.
refusal-settings-changed-again = لا يمكن التراجع عن هذا لأن الإعداد { $key } تغيّر مرة أخرى. تراجع عن التغيير اللاحق أولًا.
refusal-settings-changed-meanwhile = تم تغيير الإعداد { $key } إلى { $value } في هذه الأثناء. لم يُحفظ شيء؛ احفظ مرة أخرى لاستبداله.
refusal-settings-secret-again = عند استخدام خادم آخر يلزم إدخال السر من جديد. أدخل { $key } أيضًا.
refusal-settings-logo-unknown = لا يشير { $key } إلى أي شعار تم رفعه. ارفع الملف بدلًا من ذلك.
refusal-settings-sign-in-again = لا يستطيع تأكيد التغيير إلا مسؤول سجّل الدخول بعد إجرائه.
refusal-settings-on-trial = هناك تغيير سابق في الإعدادات ينتظر التأكيد، ولن يمكن التراجع عنه بعد هذا التغيير. أكّده أو تراجع عنه أولًا.
refusal-settings-for-operators = لا يمكن تغيير إعدادات سجل التدقيق إلا بأمر أو بملف تكوين.
refusal-settings-locked = الإعدادات مقفلة (settings.locked). لا يمكن تغييرها إلا بالأوامر وملفات التكوين.
refusal-settings-opens = كان هذا التغيير سيسمح بدخول مزيد من الأشخاص، لذا لم يُحفظ شيء.
refusal-settings-empty-file = لا يذكر ملف التكوين أي إعداد على مستوى مجموعة الخوادم، لذا سيؤدي إلى إزالة هذه الإعدادات كلها.
refusal-rule-no-client = لا يشير { $target } إلى أي تطبيق يستخدم OpenID Connect، لذا لن تحمي هذه القاعدة شيئًا. إذا كان التطبيق خلف خادم وكيل، فاذكر مضيفه.
refusal-check-url = هذا ليس عنوان URL، ولا اسم تطبيق له عنوان URL أو عنوان معاودة اتصال (callback).
refusal-app-name-taken = يوجد تطبيق بهذا الاسم بالفعل.
refusal-app-no-host = تنطبق قواعد الوصول على مضيف التطبيق. أدخل عنوانه أولًا.
refusal-app-secrets = { $count ->
    [0] ليس لهذا التطبيق سر.
    [1] ليس لهذا التطبيق سر سابق يمكن إنهاء صلاحيته.
    [zero] ليس لهذا التطبيق سر.
    [one] ليس لهذا التطبيق سر سابق يمكن إنهاء صلاحيته.
    [two] لهذا التطبيق سرّان صالحان بالفعل. أنهِ صلاحية الأقدم أولًا.
    [few] لهذا التطبيق سرّان صالحان بالفعل. أنهِ صلاحية الأقدم أولًا.
    [many] لهذا التطبيق سرّان صالحان بالفعل. أنهِ صلاحية الأقدم أولًا.
   *[other] لهذا التطبيق سرّان صالحان بالفعل. أنهِ صلاحية الأقدم أولًا.
}
refusal-group-members = { $count ->
    [zero] لا يزال في المجموعة { $count } عضو. أخرجهم أولًا.
    [one] لا يزال في المجموعة عضو واحد. أخرجه أولًا.
    [two] لا يزال في المجموعة عضوان. أخرجهما أولًا.
    [few] لا يزال في المجموعة { $count } أعضاء. أخرجهم أولًا.
    [many] لا يزال في المجموعة { $count } عضوًا. أخرجهم أولًا.
   *[other] لا يزال في المجموعة { $count } عضو. أخرجهم أولًا.
}
refusal-group-in-rule = هذه المجموعة مذكورة في قاعدة { $target }. غيّر تلك القاعدة أولًا.
refusal-group-last = هذه آخر مجموعة يُسمح لها بفتح { $target }. من دونها، سيتمكن من ذلك كل شخص تمت الموافقة عليه. غيّر القاعدة أو أزِلها بدلًا من ذلك.
refusal-token-scope-unknown = النطاقات هي profile و sessions و admin و settings و activity.
refusal-token-scope-missing = اختر نطاقًا واحدًا على الأقل.
refusal-token-scope-role = يتطلب رمز الوصول ذو النطاق { $scope } دورًا لا يملكه هذا الحساب.
refusal-key-target = أدخل عنوان تطبيق واحد، مثل photos.example.com أو files.example.com/dav.
refusal-key-targets = { $count ->
    [zero] اذكر ما لا يزيد على { $count } جزء، على أن يكون الكل من التطبيق نفسه.
    [one] اذكر ما لا يزيد على جزء واحد، على أن يكون الكل من التطبيق نفسه.
    [two] اذكر ما لا يزيد على جزأين، على أن يكون الكل من التطبيق نفسه.
    [few] اذكر ما لا يزيد على { $count } أجزاء، على أن يكون الكل من التطبيق نفسه.
    [many] اذكر ما لا يزيد على { $count } جزءًا، على أن يكون الكل من التطبيق نفسه.
   *[other] اذكر ما لا يزيد على { $count } جزء، على أن يكون الكل من التطبيق نفسه.
}
refusal-target-character = يحتوي المسار على { $character }، وتقرؤه التطبيقات بطرق مختلفة. أعد تسمية الصفحة أو حدد المجلد الأعلى منها.
refusal-target-ending = ينتهي الاسم «{ $name }» بنقطة أو مسافة تتجاهلها بعض التطبيقات. غيّر الاسم أو حدد المجلد الأعلى منه.
refusal-key-not-accepted = { $own ->
    [true] لا يقبل هذا التطبيق المفاتيح. تحقّق من العنوان، أو اطلب من المسؤول السماح بها.
   *[false] لا توجد لهذا الهدف قاعدة وصول تتضمن keys = true.
}
refusal-key-no-access = لا يملك هذا الحساب إذن الوصول إلى هذا العنوان.
refusal-key-needs-recent-proof = يطلب هذا العنوان من الجميع تسجيل دخول حديثًا، لذا لا يمكن فتحه بالمفاتيح وروابط الضيوف.
refusal-key-needs-factor = { $own ->
    [true] يطلب هذا التطبيق مفتاح مرور أو رمزًا. افتحه مرة واحدة في هذا المتصفح، ثم حاول مرة أخرى.
   *[false] تتضمن قاعدة الوصول factor = 2، لكن ليس لهذا الحساب عامل تحقق ثانٍ.
}
refusal-guest-link-not-accepted = { $own ->
    [true] لا تقبل هذه الصفحة روابط الضيوف. تحقّق من العنوان، أو اطلب من المسؤول السماح بها.
   *[false] قاعدة الوصول لعنوان URL هذا لا تتضمن passes = true.
}
refusal-guest-link-destination = { $own ->
    [true] لا يمكن أن تؤدي روابط الضيوف إلى هذا العنوان. تحقّق منه، أو اسأل المسؤول.
   *[false] لا يجوز توجيه المتصفحات إلى عنوان URL هذا. يجب أن يستخدم https، وأن يذكر web.redirect_domains مضيفه ومنفذه.
}
refusal-guest-link-url = أدخل العنوان الكامل لصفحة، مثل https://photos.example.com/2026.
refusal-target-query = سيفتح عنوان URL هذا صفحات أخرى أيضًا، لا هذه الصفحة فقط. إذا كنت تريد ذلك، فاحذف كل شيء بدءًا من ? أو #.
refusal-guest-link-also = ابدأ كل جزء بشرطة مائلة، مثل ‎/assets.
refusal-guest-link-methods = اذكر طرق HTTP، مثل POST و PUT.
refusal-guest-link-lifetime = { $count ->
    [zero] لا يمكن أن تزيد صلاحية رابط الضيف على { $count } يوم.
    [one] لا يمكن أن تزيد صلاحية رابط الضيف على يوم واحد.
    [two] لا يمكن أن تزيد صلاحية رابط الضيف على يومين.
    [few] لا يمكن أن تزيد صلاحية رابط الضيف على { $count } أيام.
    [many] لا يمكن أن تزيد صلاحية رابط الضيف على { $count } يومًا.
   *[other] لا يمكن أن تزيد صلاحية رابط الضيف على { $count } يوم.
}
refusal-guest-link-uses = أدخل عدد مرات الاستخدام من 1 إلى { $count }.
refusal-token-lifetime = { $count ->
    [zero] يمكن أن يكون رمز الوصول صالحًا لمدة لا تزيد على { $count } يوم، أو إلى أن يتم إنهاؤه.
    [one] يمكن أن يكون رمز الوصول صالحًا لمدة لا تزيد على يوم واحد، أو إلى أن يتم إنهاؤه.
    [two] يمكن أن يكون رمز الوصول صالحًا لمدة لا تزيد على يومين، أو إلى أن يتم إنهاؤه.
    [few] يمكن أن يكون رمز الوصول صالحًا لمدة لا تزيد على { $count } أيام، أو إلى أن يتم إنهاؤه.
    [many] يمكن أن يكون رمز الوصول صالحًا لمدة لا تزيد على { $count } يومًا، أو إلى أن يتم إنهاؤه.
   *[other] يمكن أن يكون رمز الوصول صالحًا لمدة لا تزيد على { $count } يوم، أو إلى أن يتم إنهاؤه.
}
refusal-provider-unverified = تعذّر التحقق من ردّ { $label }. يُرجى المحاولة مرة أخرى.
refusal-provider-domain = لا يُسمح بتسجيل الدخول هنا إلا لحسابات { $label } التابعة لـ { $domains }.
refusal-provider-address = لا يؤكد { $label } عنوان بريدك الإلكتروني، ولا يُسمح بتسجيل الدخول هنا إلا لعناوين { $domains }. أكّد عنوانك لدى { $label }، أو اسأل المسؤول.
refusal-provider-algorithm = يوقّع { $label } ردوده بطريقة لا يستطيع هذا الموقع التحقق منها. يُرجى إبلاغ المسؤول.
refusal-confirm-otherwise = أكّد هويتك بكلمة المرور أو برمز أو بمفتاح مرور.
refusal-provider-cancelled = تم إلغاء تسجيل الدخول باستخدام { $label }.
refusal-provider-failed = تعذّر على { $label } تسجيل دخولك. يُرجى المحاولة مرة أخرى.
refusal-provider-not-connected = حساب { $label } هذا غير مرتبط بحسابك هنا.
refusal-provider-not-asked = لم يطلب منك { $label } تسجيل الدخول مرة أخرى. يُرجى تسجيل الخروج هناك.
refusal-provider-expired = انتهت مهلة تسجيل الدخول هذا، أو أنه بدأ في متصفح آخر أو نافذة أخرى. يُرجى البدء من جديد.
refusal-provider-use-mail = ارجع، ودعنا نرسل إليك رسالة بريد إلكتروني بدلًا من ذلك.
refusal-provider-use-command = على الخادم، يعرض الأمر `sojourn user link { $email }` رابطًا لتعيين كلمة مرور.
refusal-provider-ask-admin = اطلب من المسؤول رابطًا لتعيين كلمة مرور، ثم أكّد هويتك بها.
refusal-provider-no-time = لا يذكر { $label } متى سجّلت الدخول لديه، لذا لا يمكنه تأكيد هويتك. { $help }
refusal-provider-other-user = بدأ مستخدم آخر عملية الربط هذه. يُرجى البدء من جديد.
refusal-provider-only-way = هذا الحساب هو طريقتك الوحيدة لتسجيل الدخول. عيّن كلمة مرور أو أضف مفتاح مرور أولًا.
refusal-invited-needs-link = لديك دعوة. افتح رابطها لإنشاء حسابك.
refusal-invited-other-address = الحساب { $account } لدى { $label } لا يحمل عنوان البريد الإلكتروني المدعو. بدّل الحساب هناك، أو اختر كلمة مرور هنا.
refusal-provider-taken = سبق أن ربط مستخدم آخر هذا الحساب.
refusal-providers-full = لقد ربطت حسابات كثيرة جدًا. أزِل أحدها أولًا.
refusal-directory-account = يُدار هذا الحساب في دليل مؤسستك. لا يمكن تغيير كلمة مروره أو اسمه أو عنوان بريده الإلكتروني أو إزالته إلا هناك.
refusal-admins-only = هذه الصفحة مخصصة للمسؤولين.
refusal-role-lacks-permission = لا يسمح دورك بذلك. تواصل مع المسؤول.
refusal-account-has-role = يمكن للمسؤولين فقط تعديل حساب له دور.
refusal-recovery-needs-mail = لم يتم إعداد خادم بريد، لذا لا يمكن إرسال الرابط بالبريد الإلكتروني. اطلب من المسؤول تسليم رابط.
refusal-expiry-malformed = أدخل تاريخًا مثل ‎2030-01-31.
refusal-expiry-past = مضى هذا التاريخ. اختر تاريخًا لاحقًا، أو عطّل الحساب.
refusal-expiry-admin = لا يمكن أن تنتهي صلاحية حساب المسؤول.
refusal-admin-exists = يوجد مسؤول بالفعل.
refusal-admin-has-factor = لهذا الحساب عامل تحقق ثانٍ لا تطلبه هذه الصفحة؛ الأمر `sojourn user admin` يجعله مسؤولًا.
refusal-user-ambiguous = هذه القيمة معرّف لحساب وعنوان لحساب آخر.
refusal-approve-disabled = الحساب معطَّل. فعّله أولًا.
refusal-decline-approved = تمت الموافقة على الحساب بالفعل. عطّله بدلًا من ذلك.
refusal-own-account = لا يمكنك تطبيق هذا الإجراء على حسابك؛ اطلبه من مسؤول آخر.
refusal-invited-exists = يوجد حساب بهذا العنوان بالفعل
refusal-account-disabled = هذا الحساب معطَّل؛ فعّله أولًا
refusal-groups-full = { $count ->
    [zero] لا يمكن أن يكون المستخدم في أكثر من { $count } مجموعة
    [one] لا يمكن أن يكون المستخدم في أكثر من مجموعة واحدة
    [two] لا يمكن أن يكون المستخدم في أكثر من مجموعتين
    [few] لا يمكن أن يكون المستخدم في أكثر من { $count } مجموعات
    [many] لا يمكن أن يكون المستخدم في أكثر من { $count } مجموعة
   *[other] لا يمكن أن يكون المستخدم في أكثر من { $count } مجموعة
}
refusal-group-name = يتكون اسم المجموعة من أحرف ASCII عددها من 1 إلى { $count }، ولا يحتوي على فاصلة
refusal-group-spelling = يتكون اسم المجموعة من أحرف ASCII فقط؛ لمجموعة LDAP اكتب { $name }

refusal-email-too-long = عنوان البريد الإلكتروني أطول من المسموح.
refusal-email-characters = لا يجوز أن يحتوي عنوان البريد الإلكتروني إلا على أحرف لاتينية بسيطة وأرقام وعلامات.
refusal-email-at = يجب أن يحتوي عنوان البريد الإلكتروني على علامة @ واحدة.
refusal-email-local-part = الجزء الذي يسبق @ في عنوان البريد الإلكتروني غير صالح.
refusal-email-domain = الجزء الذي يلي @ في عنوان البريد الإلكتروني غير صالح.
refusal-mail-off = هذا الموقع لا يرسل رسائل بريد إلكتروني. يُرجى طلب رابط من المسؤول.
refusal-signup-by-invitation = إنشاء الحسابات متاح بدعوة فقط.
refusal-signup-closed = إنشاء الحسابات مغلق.
refusal-email-verified = عنوان بريدك الإلكتروني مؤكَّد بالفعل.
refusal-link-other-account = هذا الرابط لحساب آخر. سجّل الخروج، ثم سجّل الدخول إلى ذلك الحساب أولًا.

refusal-app-code-missing = يُرجى إدخال رمز من تطبيق المصادقة، أو رمز استرداد.
refusal-code-missing = يُرجى إدخال رمز.
refusal-password-missing = يُرجى إدخال كلمة المرور.
refusal-factor-missing = يُرجى استخدام مفتاح المرور، أو رمز من تطبيق المصادقة، أو رمز استرداد.
refusal-factors-full = الحد الأقصى لمجموع مفاتيح المرور والتطبيقات في الحساب هو { $count }. أزِل أحدها أولًا.
refusal-passkey-known = مفتاح المرور هذا مسجَّل بالفعل.
refusal-passkey-only-way = مفتاح المرور هذا هو طريقتك الوحيدة لتسجيل الدخول. أضف مفتاح مرور آخر أو عيّن كلمة مرور أولًا.
refusal-factor-needed = تحتاج هنا إلى طريقة ثانية لتأكيد هويتك. أضف طريقة أخرى أولًا، ثم أزِل هذه.
refusal-app-code-wrong = هذا الرمز غير مطابق. أدخل الرمز الذي يعرضه التطبيق الآن.
refusal-recovery-codes-alone = تحلّ رموز الاسترداد محل الهاتف المفقود. أضف أولًا تطبيق مصادقة أو مفتاح مرور وأكّده.
refusal-factor-added-already = تمت إضافة هذا بالفعل. لا تُعرض رموز الاسترداد إلا مرة واحدة: أنشئ رموزًا جديدة إذا لم تحفظها.
refusal-passkey-unusable = لا يمكن استخدام مفتاح المرور هذا: { $reason }.
refusal-passkey-unconfirmed = مفتاح المرور هذا غير مؤكَّد.
refusal-code-not-pending = هذا الرمز لا يطابق آخر ما أُضيف. إذا لم تكن أنت من أضافه، فهناك شخص آخر يعرف كلمة مرورك: غيّرها.
refusal-passkey-not-pending = مفتاح المرور هذا لا ينتظر تأكيدًا. إذا لم تُضف مفتاح مرور آخر، فهناك شخص آخر يعرف كلمة مرورك: غيّرها.
refusal-second-step-impossible = أضف أولًا مفتاح مرور أو تطبيق مصادقة وأكّده.
refusal-second-step-by-app = أزِل تطبيق المصادقة أولًا.
refusal-second-step-by-policy = تحتاج هنا إلى طريقة ثانية لتأكيد هويتك.

## The demo pages.

demo-title = بيرة حِرفية
demo-first-admin = ليس لهذا الخادم مسؤول بعد. لتصبح مسؤوله، افتح الرابط الذي عرضه عند بدء تشغيله. للحصول على رابط جديد، نفّذ الأمر { $command }
demo-first-admin-command = sojourn user link you@example.com
demo-mat-title = { $count ->
    [zero] { $count } كأس على قاعدة الأكواب
    [one] كأس واحدة على قاعدة الأكواب
    [two] كأسان على قاعدة الأكواب
    [few] { $count } كؤوس على قاعدة الأكواب
    [many] { $count } كأسًا على قاعدة الأكواب
   *[other] { $count } كأس على قاعدة الأكواب
}
demo-mat-ring = بيرة حِرفية · جلسة تلو الأخرى · بيرة حِرفية · جلسة تلو الأخرى ·
demo-in-glass = في كأسك: { $beer }
demo-no-beer = لا بيرة في هذه الجلسة بعد.
demo-pour = صبّ كأس أخرى
demo-counts = تحسب جلستك كل كأس، أيًّا كانت العقدة التي تردّ.
demo-your-session = جلستك
demo-signed-in = مسجّل الدخول
demo-nobody = لا أحد
demo-beers = الكؤوس المعروضة
demo-beers-unit = في هذه الجلسة
demo-session = الجلسة
demo-node = العقدة التي ردّت
demo-no-session = لا توجد بعد
demo-no-session-hint = تصفّح الصفحات لا يُنشئ جلسة. تبدأ الجلسة مع أول كأس، أو عند تسجيل الدخول.
demo-sign-in = تسجيل الدخول
demo-sign-up = إنشاء حساب
demo-to-home = إلى صفحتك الرئيسية

## Dates and durations. Times are in UTC; a script shows them in the reader's zone.

time-date = { $day } { time-month } { $year }
time-date-and-time = { $day } { time-month-short } { $year }، { $hour }:{ $minute } UTC
time-month = { $month ->
    [1] يناير
    [2] فبراير
    [3] مارس
    [4] أبريل
    [5] مايو
    [6] يونيو
    [7] يوليو
    [8] أغسطس
    [9] سبتمبر
    [10] أكتوبر
    [11] نوفمبر
   *[12] ديسمبر
}
time-month-short = { $month ->
    [1] يناير
    [2] فبراير
    [3] مارس
    [4] أبريل
    [5] مايو
    [6] يونيو
    [7] يوليو
    [8] أغسطس
    [9] سبتمبر
    [10] أكتوبر
    [11] نوفمبر
   *[12] ديسمبر
}
time-now = الآن
time-never = أبدًا
time-in = بعد { $duration }
time-two-units = { $larger } و{ $smaller }
time-days = { $count ->
    [zero] { $count } يوم
    [one] يوم واحد
    [two] يومين
    [few] { $count } أيام
    [many] { $count } يومًا
   *[other] { $count } يوم
}
time-hours = { $count ->
    [zero] { $count } ساعة
    [one] ساعة واحدة
    [two] ساعتين
    [few] { $count } ساعات
    [many] { $count } ساعة
   *[other] { $count } ساعة
}
time-minutes = { $count ->
    [zero] { $count } دقيقة
    [one] دقيقة واحدة
    [two] دقيقتين
    [few] { $count } دقائق
    [many] { $count } دقيقة
   *[other] { $count } دقيقة
}
time-seconds = { $count ->
    [zero] { $count } ثانية
    [one] ثانية واحدة
    [two] ثانيتين
    [few] { $count } ثوانٍ
    [many] { $count } ثانية
   *[other] { $count } ثانية
}

## Mails. Their texts contain no tags.

mail-link-lifetime = يعمل الرابط مرة واحدة، خلال { $lifetime }.
mail-link-address = إذا لم يعمل الزر، فانسخ هذا العنوان إلى متصفحك:
mail-code-lead = { $for_factor ->
    [true] أو أدخل هذا الرمز في صفحة «الأمان» في حسابك، في المتصفح الذي أجريت فيه الإضافة:
   *[false] أو أدخل هذا الرمز في الصفحة التي طلبته:
}
mail-code-line = الرمز: { $code }
mail-code-note = يعمل الرمز لمدة عشر دقائق، وفي تلك الصفحة فقط. لا تعطه لأي أحد.
mail-help = المساعدة: { $contact }

mail-test-subject = رسالة اختبار من { $name }
mail-test-lead = لقد طلبت هذا الاختبار. وصلت الرسالة، لذا يستطيع { $name } إرسال البريد الإلكتروني بالإعدادات التي أدخلتها.
mail-test-button = فتح { $name }

mail-sign-up-subject = أنشئ حسابك في { $name }
mail-sign-up-lead = لإنشاء حسابك في { $name }، افتح هذا الرابط:
mail-sign-up-button = إنشاء حسابي
mail-sign-up-note = إذا لم تطلب حسابًا، فتجاهل هذه الرسالة. لن يُنشأ أي حساب.

mail-address-taken-subject = لديك حساب في { $name } بالفعل
mail-address-taken-event = أراد شخص ما استخدام عنوان البريد الإلكتروني هذا لحساب في { $name }. لهذا العنوان حساب بالفعل، ولم يتغير شيء.
mail-address-taken-lead = إذا كنت أنت من فعل ذلك، فسجّل الدخول هنا:
mail-address-taken-button = تسجيل الدخول
mail-address-taken-note = إذا نسيت كلمة المرور، يمكنك اختيار كلمة مرور جديدة هناك. وإذا لم تكن أنت من فعل ذلك، فتجاهل هذه الرسالة.

mail-verify-email-subject = أكّد عنوان بريدك الإلكتروني في { $name }
mail-verify-email-lead = لتأكيد أن هذا عنوان بريدك الإلكتروني، افتح هذا الرابط في المتصفح الذي سجّلت الدخول فيه إلى { $name }:
mail-verify-email-button = تأكيد عنواني
mail-verify-email-effect = إذا كنت تجري تغييرًا على حسابك، فهذا يؤكد هويتك أيضًا.
mail-verify-email-note = إذا لم تطلب ذلك، فلا تفتح الرابط. إذا كان لديك حساب في { $name }، فربما يستخدم شخص ما متصفحًا أنت مسجّل الدخول فيه: سجّل الخروج هناك.

mail-recover-subject = اختر كلمة مرور جديدة في { $name }
mail-recover-lead = لاختيار كلمة مرور جديدة لحسابك في { $name }، افتح هذا الرابط:
mail-recover-button = اختيار كلمة مرور جديدة
mail-recover-effect = يؤدي تعيين كلمة مرور جديدة إلى تسجيل خروجك من كل مكان. كما يزيل مفاتيح المرور وتطبيق المصادقة، باستثناء ما تستخدمه لتأكيد ذلك. لكن قد تبقى جلستك مفتوحة في بعض التطبيقات.
mail-recover-note = إذا لم تطلب ذلك، فتجاهل هذه الرسالة. ستبقى كلمة مرورك كما هي.
mail-recover-at-provider = ليس لحسابك كلمة مرور، لأنك تسجّل الدخول بحساب لدى خدمة أخرى. إذا لم يعد بإمكانك استخدامه، فتواصل مع الدعم الفني. سجّل الدخول من هنا:
mail-recover-in-directory = لا يمكن تغيير كلمة مرورك إلا في دليل مؤسستك. غيّرها هناك أو تواصل مع الدعم الفني، ثم سجّل الدخول من هنا:

mail-no-account-subject = لا يوجد حساب في { $name }
mail-no-account-event = طلب شخص ما كلمة مرور جديدة في { $name }، لكن لا يوجد حساب نشط بعنوان البريد الإلكتروني هذا.
mail-no-account-lead = إذا كنت أنت من فعل ذلك، فربما أنشأت حسابك بعنوان آخر. حاول مرة أخرى بذلك العنوان:
mail-no-account-button = تجربة عنوان آخر
mail-no-account-note = إذا لم تكن أنت من فعل ذلك، فتجاهل هذه الرسالة.

mail-invite-subject = دعوتك إلى { $name }
mail-invite-lead = دعاك مسؤول في { $name } إلى إنشاء حساب هناك. افتح هذا الرابط:
mail-invited-lead = لديك دعوة إلى { $name }، لكن ليس لديك حساب بعد. لإنشائه، افتح الرابط الوارد في دعوتك. وإذا لم تجدها، فاطلب دعوة جديدة من أحد المسؤولين. بعد ذلك سجّل الدخول هنا:
mail-invite-button = قبول الدعوة
mail-invite-note = إذا كنت لا تعرف { $name }، فتجاهل هذه الرسالة.

mail-allow-email-subject = اسمح بعنوان بريد إلكتروني جديد في { $name }
mail-allow-email-event = يريد شخص سجّل الدخول إلى حسابك في { $name } تغيير عنوان بريده الإلكتروني.
mail-allow-email-lead = إذا كنت أنت، فافتح هذا الرابط في المتصفح نفسه:
mail-allow-email-note = إذا لم تكن أنت، فهناك شخص آخر يعرف كلمة مرورك: غيّرها فورًا، ولا تعطِ هذا الرابط لأحد.

mail-change-email-subject = أكّد عنوان بريدك الإلكتروني الجديد في { $name }
mail-change-email-lead = لاستخدام عنوان البريد الإلكتروني هذا لحسابك في { $name }، افتح هذا الرابط في المتصفح الذي سجّلت الدخول فيه:
mail-change-email-button = تأكيد عنواني الجديد
mail-change-email-effect = إلى أن تؤكده، يبقى عنوانك القديم قيد الاستخدام.
mail-change-email-note = إذا لم يكن لديك حساب في { $name }، فتجاهل هذه الرسالة.

mail-email-changed-subject = تم تغيير عنوان بريدك الإلكتروني في { $name }
mail-email-changed-event = تم تغيير عنوان البريد الإلكتروني لحسابك في { $name }. تُرسل هذه الرسالة إلى العنوانين القديم والجديد.
mail-email-changed-lead = إذا كنت أنت من فعل ذلك، فلا حاجة إلى أي إجراء. تجد حسابك هنا:
mail-email-changed-button = فتح حسابي
mail-email-changed-note = إذا لم تكن أنت من فعل ذلك، فهناك شخص آخر يستطيع الوصول إلى حسابك. تواصل مع مسؤولي { $name } فورًا.

mail-new-device-subject = تسجيل دخول جديد إلى حسابك في { $name }
mail-new-device-event = سجّل شخص ما الدخول إلى حسابك في { $name } من متصفح أو جهاز جديد.
mail-new-device-lead = إذا كنت أنت من فعل ذلك، فلا حاجة إلى أي إجراء. وإلا، فأنهِ تلك الجلسة هنا وغيّر كلمة المرور:
mail-new-device-button = مراجعة جلساتي

mail-new-factor = { $is_passkey ->
    [true] تمت إضافة مفتاح مرور إلى حسابك في { $name }.
   *[false] تمت إضافة تطبيق مصادقة إلى حسابك في { $name }.
}
mail-new-factor-on-device = { $is_passkey ->
    [true] تمت إضافة مفتاح مرور إلى حسابك في { $name }، من { $browser } على { $system }.
   *[false] تمت إضافة تطبيق مصادقة إلى حسابك في { $name }، من { $browser } على { $system }.
}

mail-factor-added-subject = طريقة جديدة لتسجيل الدخول إلى { $name }
mail-factor-added-event = تمت إضافة تطبيق مصادقة أو مفتاح مرور أو حساب لدى مزوّد آخر إلى حسابك في { $name }.
mail-provider-connected = تم ربط حساب خارجي بحسابك في { $name }. ويمكن الآن استخدامه لتسجيل الدخول.
mail-factor-added-lead = إذا لم تكن أنت من فعل ذلك، فأزِله هنا وغيّر كلمة المرور:
mail-factor-added-button = مراجعة حسابي

mail-new-codes-subject = رموز استرداد جديدة لحسابك في { $name }
mail-new-codes-event = تم إنشاء رموز استرداد جديدة لحسابك في { $name }. ولم تعد الرموز السابقة تعمل.

mail-factor-removed-subject = تمت إزالة إحدى طرق تسجيل الدخول إلى { $name }
mail-factor-removed-event = تمت إزالة تطبيق مصادقة أو مفتاح مرور أو حساب لدى مزوّد آخر من حسابك في { $name }، أو تم إيقاف التحقق بخطوتين.
mail-factor-removed-lead = إذا لم تفعل ذلك ولم تطلبه من مسؤول، فغيّر كلمة المرور هنا:
mail-factor-removed-button = مراجعة حسابي

mail-removed-passkeys = عدد مفاتيح المرور التي أُزيلت من حسابك: { $count }
mail-removed-app = تمت إزالة تطبيق مصادقة من حسابك.
mail-removed-codes = تمت إزالة رموز الاسترداد، ولم تعد تعمل.
mail-removed-providers = عدد الحسابات الخارجية التي فُصلت عن حسابك: { $count }
mail-removed-tokens = تم إبطال رموز الوصول والمفاتيح وروابط الضيوف الخاصة بك.
mail-second-step-off = تم إيقاف التحقق بخطوتين.
mail-second-step-off-subject = تم إيقاف التحقق بخطوتين في { $name }

mail-confirm-factor-subject = أكّد مفتاح المرور أو التطبيق الجديد في { $name }
mail-confirm-known-factor-subject = { $is_passkey ->
    [true] أكّد مفتاح المرور الجديد في { $name }
   *[false] أكّد تطبيق المصادقة الجديد في { $name }
}
mail-confirm-factor-event = تمت إضافة تطبيق مصادقة أو مفتاح مرور إلى حسابك في { $name }.
mail-confirm-factor-lead = لن يُحتسب عامل تحقق ثانيًا، ولن يبقى عند تغيير كلمة المرور، إلا بعد أن تؤكده:
mail-confirm-factor-button = تأكيد
mail-confirm-factor-note = إذا لم تُضف شيئًا، فلا تفتح الرابط. هناك شخص آخر يعرف كلمة مرورك: غيّرها فورًا.

mail-password-changed-subject = تم تغيير كلمة مرورك في { $name }
mail-password-changed-event = تم تغيير كلمة مرور حسابك في { $name }.
mail-password-changed-lead = إذا لم تكن أنت من فعل ذلك، فاختر كلمة مرور جديدة هنا فورًا:
mail-password-changed-button = اختيار كلمة مرور جديدة

mail-recovery-code-used-subject = تم استخدام رمز استرداد في { $name }
mail-recovery-code-used-event = سجّل شخص ما الدخول إلى حسابك في { $name } بأحد رموز الاسترداد الخاصة بك. يعمل كل رمز مرة واحدة.
mail-recovery-code-used-lead = إذا لم تكن أنت من فعل ذلك، فغيّر كلمة المرور وأنشئ رموزًا جديدة هنا:
mail-recovery-code-used-button = مراجعة حسابي

mail-approved-subject = تمت الموافقة على حسابك في { $name }
mail-approved-lead = وافق مسؤول على حسابك في { $name }. يمكنك استخدامه الآن:
mail-approved-button = متابعة

mail-token-added-subject = رمز وصول جديد لحسابك في { $name }
mail-token-added-event = تم إنشاء رمز وصول أو مفتاح أو رابط ضيف لحسابك في { $name }. وبه يستطيع برنامج أو ضيف الوصول من دون كلمة مرورك.
mail-token-added-lead = إذا لم تكن أنت من فعل ذلك، فأنهِ صلاحيته هنا وغيّر كلمة المرور:
mail-token-added-button = مراجعة رموز الوصول

mail-welcome-subject = دعوتك إلى { $name }
mail-welcome-lead = أنشأ مسؤول في { $name } حسابًا لك. لاختيار كلمة المرور، افتح هذا الرابط:
mail-welcome-button = اختيار كلمة المرور
mail-welcome-note = إذا كنت لا تعرف { $name }، فتجاهل هذه الرسالة.

mail-people-wait-subject = هناك أشخاص ينتظرون الموافقة في { $name }
mail-people-wait-lead = أنشأ أشخاص حسابات في { $name }، ولا يمكنهم فتح أي تطبيق حتى تتم الموافقة عليهم. وافق على طلباتهم أو ارفضها هنا:
mail-people-wait-button = عرض المنتظرين
mail-people-wait-note = تصلك هذه الرسالة لأنك مسؤول، ومرة واحدة في اليوم على الأكثر.

mail-moved-subject = حسابك في { $name } جاهز
mail-moved-lead = نقل أحد المسؤولين حسابك إلى { $name }. سجّل الدخول بعنوان البريد الإلكتروني هذا وكلمة المرور التي كانت لديك من قبل:
mail-moved-button = تسجيل الدخول
mail-moved-note = إذا نسيت كلمة المرور، يمكنك اختيار كلمة مرور جديدة هناك.

## The device flow: people sign in to a command line or a television by typing its code here.

device-flow-title = تسجيل الدخول على جهاز آخر
device-flow-lead = أدخل الرمز الذي يعرضه البرنامج أو الجهاز.
device-flow-wrong-code = هذا الرمز غير صحيح أو انتهت صلاحيته أو سبق استخدامه. تحقق منه، أو ابدأ من جديد على الجهاز.
device-flow-heading = هل تريد تسجيل الدخول إلى { $app } على جهاز آخر؟
device-flow-host = سيتمكن { $app } من استخدام <strong>{ $host }</strong> باسمك.
device-flow-address = ورد الطلب من عنوان IP التالي: <strong>{ $address }</strong>.
device-flow-other-address = لمتصفحك عنوان IP مختلف: { $address }. قد يكون الجهاز في مكان آخر.
device-flow-warning = <strong>لا تسمح بذلك إلا إذا كنت قد بدأت تسجيل الدخول هذا بنفسك للتو.</strong> إذا أرسل إليك أحدهم الرمز، فسيحصل على الوصول باسمك.
device-flow-outside-network = لا يمكن استخدام { $app } من شبكة ذلك الجهاز.
device-flow-cancel = إلغاء تسجيل الدخول هذا
device-flow-allowed-title = سمحت بتسجيل الدخول
device-flow-allowed-text = يمكنك إغلاق هذه الصفحة والعودة إلى { $app }.
device-flow-denied-title = رفضت تسجيل الدخول
device-flow-denied-text = لن يحصل { $app } على أي وصول من هذا الطلب. يمكنك إغلاق هذه الصفحة.

## AI agents: programs such as Claude or Cursor that use a service in a person's name.

agent-consent-title = السماح لوكيل ذكاء اصطناعي
agent-consent-heading = هل تسمح لوكيل ذكاء اصطناعي باستخدام { $service }؟
agent-consent-lead = سيتصرف الوكيل هناك باسمك. أنت مسجّل الدخول بحساب <strong>{ $email }</strong>.
agent-consent-service = الخدمة
agent-consent-service-hint = يشمل ذلك العناوين المتفرعة منه.
agent-consent-destination = الجهة التي تحصل على إذن الوصول
agent-on-device = برنامج على هذا الجهاز
agent-consent-name = يسمّي الوكيل نفسه
agent-consent-name-hint = لم يتحقق أحد من هذا الاسم.
agent-unnamed = وكيل بلا اسم
agent-consent-device-warning = يمكن لأي برنامج على هذا الجهاز استخدام هذا الاسم. لا تسمح بذلك إلا إذا كنت قد طلبت للتو من وكيل أن يتصل.
agent-consent-host-warning = لا تسمح بذلك إلا إذا كنت قد طلبت للتو من وكيل على { $host } أن يتصل.
agent-consent-duration = يحتفظ الوكيل بإذن الوصول بعد تسجيل خروجك. يمكنك إبطاله في أي وقت من <apps>التطبيقات المرتبطة</apps>.

agent-refused-title = لا يمكن لهذا الوكيل الاتصال
agent-refused-request = قدّم الوكيل الذي أرسلك إلى هنا طلبًا لا يمكن قبوله. حاول الاتصال مرة أخرى، أو أبلغ المسؤول.
agent-refused-callback = يريد الوكيل إرسال إذن وصوله إلى { $callback }، وهذا غير مسموح به هنا. إذا كنت تثق بهذا الوكيل، فاطلب من المسؤول السماح بذلك.
agent-refused-max-age = يطلب { $service } من المستخدمين تأكيد هويتهم بانتظام. لا يستطيع الوكيل فعل ذلك، لذا لا يمكنه استخدام هذه الخدمة.

agent-list-title = وكلاء الذكاء الاصطناعي
agent-list-hint = يمكن لكل من هؤلاء الوكلاء استخدام خدمة واحدة باسمك، حتى بعد تسجيل خروجك. اختار الوكلاء أسماءهم بأنفسهم.
agent-list-service = يمكنه استخدام { $service }
agent-list-allowed-host = تم السماح في { $date } للمضيف { $host }
agent-list-allowed-device = تم السماح في { $date } لبرنامج على جهازك
agent-revoke = إبطال
agent-revoke-label = إبطال إذن وصول { $name } إلى { $service }
agent-revoked = لم يعد لدى الوكيل إذن وصول.

## Choosing a language.

language-label = اللغة
language-switch = تغيير اللغة: { $language }
language-hint = تستخدم الصفحات ورسائل البريد الإلكتروني هذه اللغة. ويمكن للتطبيقات التي تسجّل الدخول إليها استخدامها أيضًا.
language-automatic = لغة المتصفح نفسها
language-save = حفظ اللغة
language-saved = تم حفظ لغتك.
language-unknown = هذه اللغة غير متاحة هنا.
language-scope = لغتك
passkey-unnamed = مفتاح مرور
