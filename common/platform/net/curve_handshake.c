#include "common/platform/net/curve_handshake.h"

#include <sodium.h>
#include <string.h>

#include "common/platform/net/zmtp_filter.h"
#include "common/pure/base/must.h"

constexpr unsigned GREETING_BYTES = 64;
constexpr unsigned HEAD_BYTES = 2; /* the flags and size of a short frame */
constexpr unsigned FLAG_COMMAND = 4;
#define KEY_BYTES ((size_t)crypto_box_PUBLICKEYBYTES)
#define MAC_BYTES crypto_box_MACBYTES
constexpr unsigned COOKIE_BYTES = 96;
constexpr unsigned SHORT_NONCE_BYTES = 8;
constexpr unsigned LONG_NONCE_BYTES = 16;
#define PROPERTIES "\013Socket-Type\0\0\0\006DEALER"

#define TEXT(literal) span_of(literal, sizeof(literal) - 1)

struct nonce {
    uint8_t b[crypto_box_NONCEBYTES];
};

static struct nonce nonce_of(const char *prefix, const uint8_t *rest)
{
    struct nonce nonce;
    size_t i = 0;

    for (; prefix[i] != 0; i++)
        nonce.b[i] = (uint8_t)prefix[i];
    memcpy(nonce.b + i, rest, sizeof(nonce.b) - i);
    return nonce;
}

/* ---- what we say ---- */

/* Returns the place of `size` further bytes, which are zero. */
static uint8_t *extend(struct curve_handshake *handshake, size_t size)
{
    uint8_t *place = handshake->out + handshake->out_size;

    MUST(handshake->out_size + size <= sizeof(handshake->out));
    handshake->out_size += size;
    return memset(place, 0, size);
}

static void put(struct curve_handshake *handshake, struct span bytes)
{
    memcpy(extend(handshake, bytes.size), bytes.data, bytes.size);
}

/* Our commands are numbered, and each ends with its number and a box. False: a key of small order.
 */
static bool put_box(struct curve_handshake *handshake, const char *prefix, uint8_t number,
                    struct span plain, const struct curve_key *to)
{
    uint8_t *counter = extend(handshake, SHORT_NONCE_BYTES);

    counter[SHORT_NONCE_BYTES - 1] = number;
    const struct nonce nonce = nonce_of(prefix, counter);
    return crypto_box_easy(extend(handshake, plain.size + MAC_BYTES), plain.data, plain.size,
                           nonce.b, to->b, handshake->transient.secret) == 0;
}

void curve_handshake_start(struct curve_handshake *handshake, const struct curve_key *server,
                           const struct curve_pair *own)
{
    *handshake =
        (struct curve_handshake){.step = PORT_STEP_PROTOCOL, .server = *server, .own = own};
    put(handshake, TEXT("\377\0\0\0\0\0\0\0\001\177\003\001CURVE"));
    (void)extend(handshake, GREETING_BYTES - handshake->out_size);
}

static bool put_hello(struct curve_handshake *handshake)
{
    static const uint8_t zeros[64];

    curve_pair_new(&handshake->transient);
    handshake->out_size = 0;
    put(handshake, TEXT("\004\310\005HELLO\001\0")); /* a command of 200 bytes, version 1.0 */
    (void)extend(handshake, 72);
    put(handshake, span_of(handshake->transient.public_key.b, KEY_BYTES));
    return put_box(handshake, "CurveZMQHELLO---", 1, span_of(zeros, sizeof(zeros)),
                   &handshake->server);
}

static bool put_initiate(struct curve_handshake *handshake, const uint8_t *cookie)
{
    struct {
        uint8_t key[KEY_BYTES], nonce[LONG_NONCE_BYTES], vouch[2 * KEY_BYTES + MAC_BYTES];
        char properties[sizeof(PROPERTIES) - 1];
    } plain;
    const struct curve_key vouched[] = {handshake->transient.public_key, handshake->server};

    memcpy(plain.key, handshake->own->public_key.b, KEY_BYTES);
    randombytes_buf(plain.nonce, sizeof(plain.nonce));
    memcpy(plain.properties, PROPERTIES, sizeof(plain.properties));
    const struct nonce nonce = nonce_of("VOUCH---", plain.nonce);
    if (crypto_box_easy(plain.vouch, (const uint8_t *)vouched, sizeof(vouched), nonce.b,
                        handshake->server_transient.b, handshake->own->secret) != 0)
        return false;
    handshake->out_size = 0;
    put(handshake, TEXT("\006\0\0\0\0\0\0\001\027\010INITIATE")); /* a command of 279 bytes */
    put(handshake, span_of(cookie, COOKIE_BYTES));
    return put_box(handshake, "CurveZMQINITIATE", 2, span_of(&plain, sizeof(plain)),
                   &handshake->server_transient);
}

/* ---- what the server says ---- */

static enum curve_progress take_greeting(struct curve_handshake *handshake, struct span answer)
{
    struct zmtp_filter filter = {0};

    if (answer.size > GREETING_BYTES || !zmtp_filter_allows(&filter, answer))
        return CURVE_NONSENSE;
    if (answer.size < GREETING_BYTES)
        return CURVE_INCOMPLETE;
    handshake->step = PORT_STEP_KEY;
    return put_hello(handshake) ? CURVE_ADVANCED : CURVE_DENIED;
}

/* If the command has this name, `command` becomes what follows the name. */
static bool skip_name(struct span *command, struct span name)
{
    if (command->size < name.size || memcmp(command->data, name.data, name.size) != 0)
        return false;
    *command = span_of(command->data + name.size, command->size - name.size);
    return true;
}

static enum curve_progress take_welcome(struct curve_handshake *handshake, struct span command)
{
    uint8_t plain[KEY_BYTES + COOKIE_BYTES];

    if (!skip_name(&command, TEXT("\007WELCOME")) ||
        command.size != LONG_NONCE_BYTES + sizeof(plain) + MAC_BYTES)
        return CURVE_NONSENSE;
    const struct nonce nonce = nonce_of("WELCOME-", command.data);
    if (crypto_box_open_easy(plain, command.data + LONG_NONCE_BYTES, sizeof(plain) + MAC_BYTES,
                             nonce.b, handshake->server.b, handshake->transient.secret) != 0)
        return CURVE_DENIED;
    if (handshake->own == nullptr)
        return CURVE_DONE;
    memcpy(handshake->server_transient.b, plain, KEY_BYTES);
    handshake->step = PORT_STEP_ADMISSION;
    return put_initiate(handshake, plain + KEY_BYTES) ? CURVE_ADVANCED : CURVE_NONSENSE;
}

static enum curve_progress take_ready(const struct curve_handshake *handshake, struct span command)
{
    uint8_t plain[UINT8_MAX];

    if (!skip_name(&command, TEXT("\005READY")) || command.size < SHORT_NONCE_BYTES + MAC_BYTES)
        return CURVE_NONSENSE;
    const struct nonce nonce = nonce_of("CurveZMQREADY---", command.data);
    return crypto_box_open_easy(plain, command.data + SHORT_NONCE_BYTES,
                                command.size - SHORT_NONCE_BYTES, nonce.b,
                                handshake->server_transient.b, handshake->transient.secret) == 0
               ? CURVE_DONE
               : CURVE_NONSENSE;
}

enum curve_progress curve_handshake_take(struct curve_handshake *handshake, struct span answer)
{
    if (handshake->step == PORT_STEP_PROTOCOL)
        return take_greeting(handshake, answer);
    if (answer.size > 0 && answer.data[0] != FLAG_COMMAND)
        return CURVE_NONSENSE;
    if (answer.size < HEAD_BYTES || answer.size < HEAD_BYTES + answer.data[1])
        return CURVE_INCOMPLETE;
    struct span command = span_of(answer.data + HEAD_BYTES, answer.data[1]);
    if (skip_name(&command, TEXT("\005ERROR")))
        return CURVE_DENIED;
    return handshake->step == PORT_STEP_KEY ? take_welcome(handshake, command)
                                            : take_ready(handshake, command);
}
