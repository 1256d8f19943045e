#include "services/gateway/console/console.h"

#include "services/gateway/console/refusal_page.h"
#include "services/gateway/server/exchange.h"

/* Without a Trusted Types policy, the browser refuses to turn any string into markup or code. */
#define POLICY                                                                                     \
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "                    \
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "            \
    "require-trusted-types-for 'script'; trusted-types 'none'"

#define PLAIN_TEXT "text/plain; charset=utf-8"

static const char *type_of(const char *name)
{
    static const char *const types[][2] = {{".html", "text/html; charset=utf-8"},
                                           {".css", "text/css; charset=utf-8"},
                                           {".js", "text/javascript; charset=utf-8"},
                                           {".svg", "image/svg+xml"}};
    const char *extension = strrchr(name, '.');

    for (size_t i = 0; extension != nullptr && i < N_ELEMENTS(types); i++)
        if (strcmp(extension, types[i][0]) == 0)
            return types[i][1];
    return PLAIN_TEXT;
}

static void serve(struct exchange *exchange, const char *name)
{
    const struct console_file *file = console_files;

    while (file->name != nullptr && strcmp(file->name, name) != 0)
        file++;
    if (file->name == nullptr) {
        exchange_refuse(exchange, REFUSAL_NO_ROUTE, "the console has no such file");
        return;
    }
    exchange_add_header(exchange, "Content-Security-Policy", POLICY);
    exchange_add_header(exchange, "X-Frame-Options", "DENY");
    exchange_answer_bytes(exchange, 200, type_of(name), span_of(file->bytes, file->size));
}

static void serve_page(struct exchange *exchange)
{
    serve(exchange, "index.html");
}

static void serve_file(struct exchange *exchange)
{
    serve(exchange, exchange_argument(exchange, 0));
}

/* The page is at the top, so that a browser sends its credentials to /v1/ without being asked. */
static void redirect(struct exchange *exchange)
{
    exchange_add_header(exchange, "Location", exchange_route(exchange)->data);
    exchange_answer_bytes(exchange, 302, PLAIN_TEXT, span_of("", 0));
}

/* A browser cannot be told to forget a password, but it replaces one that is refused. So this
 * refuses all except the empty one of "signed-out", which account.js offers next. */
static void replace_password(struct exchange *exchange)
{
    const char *header = exchange_header(exchange, "Authorization");
    const bool is_replaced = header != nullptr && strcmp(header, "Basic c2lnbmVkLW91dDo=") == 0;

    if (!is_replaced)
        exchange_add_header(exchange, "WWW-Authenticate", EXCHANGE_BASIC_CHALLENGE);
    exchange_answer_bytes(exchange, is_replaced ? 200 : 401, PLAIN_TEXT, span_of("", 0));
}

static void refuse(struct exchange *exchange, const struct exchange_refusal *refusal)
{
    const char *accepted = exchange_header(exchange, "Accept");
    struct buf text;

    if (accepted != nullptr && strstr(accepted, "text/html") != nullptr) {
        refusal_page_answer(exchange, refusal);
        return;
    }
    buf_init(&text, 8192);
    buf_printf(&text, "%s: %s\n", refusal->error, refusal->message);
    exchange_answer_bytes(exchange, refusal->status, PLAIN_TEXT, buf_span(&text));
    buf_release(&text);
}

static const struct route routes[] = {
    {"GET", "/", serve_page, 0, nullptr},
    {"GET", "/sign-in", redirect, ROUTE_PROMPTS, "./"},
    {"GET", "/console", redirect, 0, "./"},
    {"GET", "/console/", redirect, 0, "../"},
    {"GET", "/console/sign-out", replace_password, ROUTE_OPEN, nullptr},
    {"GET", "/console/{}", serve_file, 0, nullptr},
    {.path = nullptr},
};

const struct api console_api = {
    .routes = routes,
    .realms = (const char *const[]){"/console/", nullptr},
    .refuse = refuse,
};
