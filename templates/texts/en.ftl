### All texts that people read, in pages and mails. The syntax is that of https://projectfluent.org.
###
### An id is a whole sentence or label, on one line. Texts are markup: write “ ” for quotes, and no ampersand.
### <strong>, <em>, <code> and <bdi> mean what they mean in HTML; any other tag is a link.


## common
## What several pages share: the frame, fields and buttons.

common-password-hint = At least { $count } characters. Length matters most: use a few words that only you would combine.


## signin
## Signing in and out.


## signup-and-links
## Signing up, forgotten passwords, and the pages that links in mails open.


## second-factor
## The second step of a sign-in, and confirming that it is you.


## security
## Passwords, passkeys, authenticator apps and recovery codes of an account.


## account
## The other pages of one's own account.


## admin
## The pages of administrators.


## start
## The start page with the apps.


## oauth
## Signing in to apps, and what a proxy shows instead of a service.


## errors
## Error pages, and errors that any form can have.

error-invalid-credentials = Invalid credentials.
error-wait = Too many attempts. Please wait { $duration }.
error-not-signed-in = Not signed in.
error-invalid-token = The token is invalid or has expired.
error-proof-required = Confirm who you are, then try again.
error-rate-limited = Too many attempts. Try again in { $seconds } s.
error-store-full = The session store is full. Nothing was changed.
error-quota = Your sessions use as much memory as one address or account may. Nothing was changed. Store less, or sign out where you no longer need to be signed in.
error-outcome-unknown = It is unknown whether this was done. Check before you try again.
# $reason is a message for operators, in English.
error-starting = This server is starting: { $reason }.
error-internal = Internal error. Please report { $id } to the operator of this server.

error-page-to-start = Go to the start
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
error-404-explanation = There is no page at this address. It may have moved, or the link was already used.
error-404-advice = Check the address for mistakes.
error-405-title = Method not allowed
error-405-explanation = This address does not support this request method.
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
error-503-advice = Please try again in a moment.
error-504-title = Unknown result
error-504-explanation = The server took too long. Your request may or may not have been carried out.
error-504-advice = Check before you try again.
error-4xx-title = Request refused
error-4xx-explanation = The server refused this request.
error-4xx-advice = Go back and try something else.
error-5xx-title = Server error
error-5xx-explanation = An internal error occurred. If it persists, tell the operator of this site.
error-5xx-advice = You can try again.


## refusals
## Why something was not done. The JSON API and the command line show these too, in English.


## demo
## The demo pages.


## time
## Dates and durations. Times are in UTC; a script shows them in the reader's zone.

time-date = { $day } { time-month } { $year }
# $hour and $minute have two digits.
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


## mail
## Mails. Their texts contain no tags.
