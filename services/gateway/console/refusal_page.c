#include "services/gateway/console/refusal_page.h"

/* Escaping makes the message and the URL at most six times as long. */
constexpr unsigned PAGE_BYTES_MAX = 64u * 1024u;

#define POLICY                                                                                     \
    "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; "         \
    "frame-ancestors 'none'"

static const char head[] =
    "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
    "<title>Refused · APM2 console</title>\n<style>\n"
    ":root { color-scheme: light dark; }\n"
    "body { max-width: 38rem; margin: 12vh auto; padding: 0 1rem; overflow-wrap: anywhere;\n"
    "  font: 15px/1.5 system-ui, sans-serif; }\n"
    "h1 { font-size: 1.5rem; line-height: 1.25; }\n"
    "#cause { padding: .75rem 1rem; border: 1px solid #d0453b; border-left-width: .35rem;\n"
    "  border-radius: .5rem; }\n"
    "</style>\n";

static void put_text(struct buf *page, const char *text)
{
    for (; *text != 0; text++)
        (void)(strchr("<>&\"", *text) != nullptr ? buf_printf(page, "&#%d;", *text)
                                                 : buf_char(page, *text));
}

static void put_link(struct buf *page, const char *url, const char *label)
{
    (void)buf_text(page, "<p><a href=\"");
    put_text(page, url);
    (void)buf_printf(page, "\">%s</a></p>\n", label);
}

static void put_next_step(struct buf *page, const struct exchange *exchange)
{
    const char *sign_out_url = exchange_sign_out_url(exchange);

    if (exchange_scheme(exchange) == SCHEME_BEARER) {
        (void)buf_text(page, "<p>You have signed in, but this gateway does not accept your token. "
                             "Send this message and the time to its operator.</p>\n");
        if (sign_out_url != nullptr)
            put_link(page, sign_out_url, "Sign out");
    } else if (exchange_showed_certificate(exchange)) {
        put_link(page, "sign-in", "Sign in with a token instead");
    } else {
        (void)buf_text(page, "<p>Reload the page. Then enter any user name, and your token as the "
                             "password.</p>\n");
    }
}

void refusal_page_answer(struct exchange *exchange, const struct exchange_refusal *refusal)
{
    struct buf page;

    buf_init(&page, PAGE_BYTES_MAX);
    (void)buf_printf(&page, "%s<h1>The APM2 console does not open</h1>\n<p id=\"cause\">%s: ", head,
                     refusal->error);
    put_text(&page, refusal->message);
    (void)buf_text(&page, "</p>\n");
    if (refusal->status == 401)
        put_next_step(&page, exchange);
    exchange_add_header(exchange, "Content-Security-Policy", POLICY);
    exchange_answer_bytes(exchange, refusal->status, "text/html; charset=utf-8", buf_span(&page));
    buf_release(&page);
}
