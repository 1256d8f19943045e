#include "common/platform/db/conninfo.h"

#include <ctype.h>
#include <libpq-fe.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/base/quote.h"

#define DIGITS "0123456789"
#define BLANKS " \t\n\v\f\r"
/* What joins a password to its name or to its neighbours, in the syntax of any database driver. */
#define JOINERS "=:;&?"

enum kind { HOSTS, PORTS, NAME, PATH, SWITCHES };

/* The options that we print or that libpq's messages quote, in the order of printing. All others
 * count as secret, also those of later versions of libpq. */
static const struct known {
    const char *keyword;
    enum kind kind;
} known[] = {
    {"service", NAME},
    {"host", HOSTS},
    {"hostaddr", HOSTS},
    {"port", PORTS},
    {"user", NAME},
    {"dbname", NAME},
    {"target_session_attrs", NAME},
    {"load_balance_hosts", NAME},
    {"connect_timeout", NAME},
    {"keepalives", NAME},
    {"keepalives_idle", NAME},
    {"keepalives_interval", NAME},
    {"keepalives_count", NAME},
    {"tcp_user_timeout", NAME},
    {"client_encoding", NAME},
    {"replication", NAME},
    {"require_auth", NAME},
    {"requirepeer", NAME},
    {"channel_binding", NAME},
    {"gssencmode", NAME},
    {"krbsrvname", NAME},
    {"min_protocol_version", NAME},
    {"max_protocol_version", NAME},
    {"sslmode", NAME},
    {"sslcertmode", NAME},
    {"sslnegotiation", NAME},
    {"ssl_min_protocol_version", NAME},
    {"ssl_max_protocol_version", NAME},
    {"sslcert", PATH},
    {"sslkey", PATH},
    {"sslrootcert", PATH},
    {"sslcrl", PATH},
    {"sslcrldir", PATH},
    {"passfile", PATH},
    {"options", SWITCHES},
};

/* ---- one value ---- */

enum trust {
    HARMLESS,
    DOUBTFUL, /* it may be meant as it is, so it is used, but not shown */
    FLAWED,
};

static bool has_any(const char *text, size_t size, const char *characters)
{
    return strcspn(text, characters) < size;
}

/* A socket's directory or abstract name, an IPv6 address with an optional zone, or a host name. */
static enum trust judge_host(const char *host, size_t size)
{
    if (host[0] == '/' || host[0] == '@')
        return has_any(host, size, JOINERS) ? DOUBTFUL : HARMLESS;
    size_t n_number = strspn(host, DIGITS "abcdefABCDEF:.");
    const char *colon = memchr(host, ':', n_number);
    bool is_ipv6 = colon != nullptr && colon != memrchr(host, ':', n_number);
    size_t from = is_ipv6 ? n_number : 0;
    return has_any(host + from, size - from, JOINERS "@/") ? FLAWED : HARMLESS;
}

static enum trust judge_hosts(const char *list)
{
    enum trust worst = HARMLESS;
    while (*list != 0) {
        size_t size = strcspn(list, ",");
        enum trust trust = judge_host(list, size);
        worst = trust > worst ? trust : worst;
        list += size + (list[size] == ',');
    }
    return worst;
}

/* Each word is a switch such as "-c" or "--name=value", or the argument of a one-letter switch.
 * The server quotes any other word. */
static bool are_switches(const char *text)
{
    bool takes_argument = false;
    for (text += strspn(text, BLANKS); *text != 0; text += strspn(text, BLANKS)) {
        const char *word = text;
        while (*text != 0 && !isspace((unsigned char)*text))
            text += text[0] == '\\' && text[1] != 0 ? 2 : 1;
        if (word[0] != '-' && !takes_argument)
            return false;
        takes_argument = word[0] == '-' && text - word == 2;
    }
    return true;
}

static enum trust judge(enum kind kind, const char *value)
{
    enum trust by_joiners = strpbrk(value, JOINERS) != nullptr ? DOUBTFUL : HARMLESS;
    switch (kind) {
    case HOSTS:
        return judge_hosts(value);
    case PORTS:
        return value[strspn(value, DIGITS ", ")] == 0 ? HARMLESS : FLAWED;
    case NAME:
        return strchr(value, '=') != nullptr || strstr(value, "://") != nullptr ? FLAWED
                                                                                : by_joiners;
    case PATH:
        return by_joiners;
    case SWITCHES:
        return are_switches(value) ? HARMLESS : FLAWED;
    }
    MUST_NOT_REACH("a kind of the table");
    return FLAWED;
}

/* ---- all options ---- */

static const char *value_of(const PQconninfoOption *options, const char *keyword)
{
    for (; options != nullptr && options->keyword != nullptr; options++)
        if (strcmp(options->keyword, keyword) == 0)
            return options->val;
    return nullptr;
}

static const struct known *row_of(const char *keyword)
{
    for (size_t i = 0; i < N_ELEMENTS(known); i++)
        if (strcmp(known[i].keyword, keyword) == 0)
            return &known[i];
    return nullptr;
}

/* The keyword of the first option that deserves this little trust, or NULL. */
static const char *find_distrusted(const PQconninfoOption *options, enum trust level)
{
    for (size_t i = 0; i < N_ELEMENTS(known); i++) {
        const char *value = value_of(options, known[i].keyword);
        if (value != nullptr && judge(known[i].kind, value) >= level)
            return known[i].keyword;
    }
    return nullptr;
}

/* `options` may set anything on the server, so it is not shown either. */
static bool may_show(const char *keyword, const char *value)
{
    const struct known *row = row_of(keyword);
    return row != nullptr && row->kind != SWITCHES && judge(row->kind, value) == HARMLESS;
}

/* ---- the text ---- */

/* What follows the scheme, or NULL if libpq does not take the text for a URL. */
static const char *url_rest(const char *text)
{
    static const char *const schemes[] = {"postgresql://", "postgres://"};
    for (size_t i = 0; i < N_ELEMENTS(schemes); i++)
        if (strncmp(text, schemes[i], strlen(schemes[i])) == 0)
            return text + strlen(schemes[i]);
    return nullptr;
}

static bool is_query(const char *text)
{
    char *url = mem_printf("postgresql:///%s", text);
    PQconninfoOption *options = PQconninfoParse(url, nullptr);
    bool is_parsed = options != nullptr;
    PQconninfoFree(options);
    free(url);
    return is_parsed;
}

/* libpq ends user and password at the first '@', unless a '/' comes before it. The writer meant
 * something else if another '@' follows before the query, or if that '@' is inside the query. */
static bool is_ambiguous_url(const char *rest)
{
    size_t n_user = strcspn(rest, "@/");
    bool has_user = rest[n_user] == '@';
    const char *query = has_user ? memchr(rest, '?', n_user) : nullptr;
    const char *place = has_user ? rest + n_user + 1 : rest;
    return place[strcspn(place, "@?")] == '@' || (query != nullptr && is_query(query));
}

/* Text without a scheme or an '=' is the name of a database. */
static PQconninfoOption *parse_name(const char *text)
{
    if (strpbrk(text, ":@/'\\" BLANKS) != nullptr)
        return nullptr;
    char *pair = mem_printf("dbname='%s'", text);
    PQconninfoOption *options = PQconninfoParse(text[0] != 0 ? pair : "", nullptr);
    free(pair);
    return options;
}

/* NULL if it has a flaw. libpq's own error is never used: it quotes the text. */
static PQconninfoOption *parse(const char *text, struct error_detail *ret_detail)
{
    static const char url_advice[] = "percent-encode @ / ? & = % and blanks in its password, as in "
                                     "postgresql://USER:PASS%40WORD@HOST:PORT/NAME";
    static const char advice[] = "write host=HOST user=USER dbname=NAME password='PASS WORD', with "
                                 "\\ before ' and \\, or a URL that begins with postgresql://";
    const char *rest = url_rest(text);
    bool is_name = rest == nullptr && strchr(text, '=') == nullptr;
    PQconninfoOption *options = is_name ? parse_name(text) : PQconninfoParse(text, nullptr);
    const char *flawed = find_distrusted(options, FLAWED);

    if (options == nullptr || (rest != nullptr && is_ambiguous_url(rest)))
        (void)explain(ret_detail, APM_ERR_CONFIG, "the connection string is malformed: %s",
                      rest != nullptr ? url_advice : advice);
    else if (flawed != nullptr)
        (void)explain(ret_detail, APM_ERR_CONFIG,
                      "the connection string's `%s` is malformed, or empty before the next "
                      "option: %s",
                      flawed, rest != nullptr ? url_advice : advice);
    else
        return options;
    PQconninfoFree(options);
    return nullptr;
}

enum apm_err conninfo_check(const char *text, struct error_detail *ret_detail)
{
    PQconninfoOption *options = parse(text, ret_detail);
    enum apm_err err = options != nullptr ? APM_OK : APM_ERR_CONFIG;
    PQconninfoFree(options);
    return err;
}

static void print_option(const char *keyword, const char *value, const char **separator,
                         struct buf *ret_text)
{
    if (value == nullptr)
        return;
    const char *shown = may_show(keyword, value) ? value : QUOTE_HIDDEN;
    const char *mark = shown[0] == 0 || strpbrk(shown, "'\\" BLANKS) != nullptr ? "'" : "";
    buf_printf(ret_text, "%s%s=%s", *separator, keyword, mark);
    for (; *shown != 0; shown++)
        buf_printf(ret_text, "%s%c", *shown == '\'' || *shown == '\\' ? "\\" : "", *shown);
    buf_text(ret_text, mark);
    *separator = " ";
}

void conninfo_print(const char *text, struct buf *ret_text)
{
    PQconninfoOption *options = parse(text, nullptr);
    const char *separator = "";

    if (options == nullptr) {
        buf_text(ret_text, QUOTE_HIDDEN " (malformed; see apm2 doctor)");
        return;
    }
    for (size_t i = 0; i < N_ELEMENTS(known); i++)
        print_option(known[i].keyword, value_of(options, known[i].keyword), &separator, ret_text);
    for (const PQconninfoOption *option = options; option->keyword != nullptr; option++)
        if (row_of(option->keyword) == nullptr)
            print_option(option->keyword, option->val, &separator, ret_text);
    PQconninfoFree(options);
}

bool conninfo_get(const char *text, const char *keyword, char *ret_value, size_t capacity)
{
    PQconninfoOption *options = parse(text, nullptr);
    const char *value = value_of(options, keyword);
    bool is_shown = value != nullptr && value[0] != 0 && may_show(keyword, value);

    (void)snprintf(ret_value, capacity, "%s", is_shown ? value : "");
    PQconninfoFree(options);
    return is_shown;
}

/* ---- lists of hosts ---- */

static uint32_t n_items(const char *list)
{
    uint32_t n = list != nullptr && list[0] != 0;

    while (list != nullptr && *list != 0)
        n += *list++ == ',';
    return n;
}

static uint32_t n_hosts_in(const PQconninfoOption *options)
{
    const uint32_t n_names = n_items(value_of(options, "host"));

    return n_names > 0 ? n_names : n_items(value_of(options, "hostaddr"));
}

uint32_t conninfo_n_hosts(const char *text)
{
    PQconninfoOption *options = parse(text, nullptr);
    const uint32_t n = n_hosts_in(options);

    PQconninfoFree(options);
    return n > 0 ? n : 1;
}

/* A list of one item, as of ports, applies to all hosts. */
static struct span item_at(const char *list, uint32_t i)
{
    for (; i > 0 && strchr(list, ',') != nullptr; i--)
        list = strchr(list, ',') + 1;
    return span_of(list, strcspn(list, ","));
}

/* An empty item stands for the default, but libpq ignores an option whose whole value is empty. So
 * a host with such an item is listed twice. */
static void select_host(const char *const lists[3], uint32_t i, struct conninfo_host *ret_host)
{
    char **const values[] = {&ret_host->host, &ret_host->hostaddr, &ret_host->port};
    bool has_default = false;

    for (size_t j = 0; j < N_ELEMENTS(values); j++)
        has_default |= n_items(lists[j]) > 0 && item_at(lists[j], i).size == 0;
    for (size_t j = 0; j < N_ELEMENTS(values); j++) {
        *values[j] = nullptr;
        if (n_items(lists[j]) == 0)
            continue;
        const struct span item = item_at(lists[j], i);
        const char *text = (const char *)item.data;
        const int size = (int)item.size;
        *values[j] = has_default ? mem_printf("%.*s,%.*s", size, text, size, text)
                                 : mem_printf("%.*s", size, text);
    }
}

bool conninfo_host_at(const char *text, struct pg_conn *conn, uint32_t i,
                      struct conninfo_host *ret_host)
{
    PQconninfoOption *options = conn != nullptr ? PQconninfo(conn) : parse(text, nullptr);
    const char *const lists[] = {value_of(options, "host"), value_of(options, "hostaddr"),
                                 value_of(options, "port")};
    const uint32_t n = n_hosts_in(options), n_addresses = n_items(lists[1]),
                   n_ports = n_items(lists[2]);
    const bool is_listed =
        n > 1 && i < n && (n_addresses == 0 || n_addresses == n) && (n_ports <= 1 || n_ports == n);

    if (is_listed)
        select_host(lists, i, ret_host);
    PQconninfoFree(options);
    return is_listed;
}

void conninfo_host_release(struct conninfo_host *host)
{
    free(host->host);
    free(host->hostaddr);
    free(host->port);
    *host = (struct conninfo_host){};
}

const char *conninfo_doubt(struct pg_conn *conn)
{
    PQconninfoOption *options = PQconninfo(conn);
    MUST(options != nullptr);
    const char *keyword = find_distrusted(options, DOUBTFUL);
    PQconninfoFree(options);
    return keyword;
}
