/* Splits OpenSSH's lists of public keys into lines and words, and decodes the Ed25519 key. */
#include "common/pure/base/ssh_key.h"

#include <sodium.h>

#define BLOB_HEAD "\0\0\0\x0b" SSH_KEY_TYPE "\0\0\0\x20"
#define BLOB_HEAD_BYTES (sizeof(BLOB_HEAD) - 1)
#define MAKE_ONE "; make a key with: ssh-keygen -t ed25519"

struct ssh_key_blob ssh_key_blob_of(const struct key *key)
{
    struct ssh_key_blob blob = {BLOB_HEAD};

    memcpy(blob.bytes + BLOB_HEAD_BYTES, key->b, sizeof(key->b));
    return blob;
}

static bool contains(struct span text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != nullptr;
}

static struct span take(struct span *text, size_t size)
{
    const struct span taken = span_of(text->data, size);

    *text = span_of(text->data + size, text->size - size);
    return taken;
}

static struct span take_line(struct span *text)
{
    size_t size = 0;

    while (size < text->size && text->data[size] != '\n' && text->data[size] != '\r')
        size++;
    return take(text, size + (size < text->size));
}

/* Mail and chat programs add quoting marks and no-break spaces. */
static size_t blank_size(struct span text)
{
    const uint8_t first = text.size > 0 ? text.data[0] : 0;

    if (first < 0x80)
        return first == ' ' || first == '\t' || first == '\r' || first == '\n' || first == '>';
    if (span_begins_with_text(text, "\xc2\xa0"))
        return 2;
    return span_begins_with_text(text, "\xef\xbb\xbf")
               ? 3
               : 0; /* joined files may each have a byte order mark */
}

/* An option such as command="echo a b" is one word. The result is empty at the end of the text. */
static struct span take_word(struct span *text)
{
    bool is_quoted = false;
    size_t size = 0;

    while (blank_size(*text) > 0)
        (void)take(text, blank_size(*text));
    while (size < text->size) {
        const struct span rest = span_of(text->data + size, text->size - size);
        if (!is_quoted && blank_size(rest) > 0)
            break;
        is_quoted ^= rest.data[0] == '"';
        size += rest.data[0] == '\\' && span_begins_with_text(rest, "\\\"") ? 2 : 1;
    }
    return take(text, size);
}

static bool decode(struct span digits, struct key *ret_key)
{
    struct ssh_key_blob blob;
    size_t size = 0;

    for (size_t i = 0; i < digits.size; i++)
        if (digits.data[i] >= 0x80) /* libsodium would take it for base64 */
            return false;
    if (sodium_base642bin(blob.bytes, sizeof(blob), (const char *)digits.data, digits.size, nullptr,
                          &size, nullptr, sodium_base64_VARIANT_ORIGINAL) != 0 ||
        size != sizeof(blob) || memcmp(blob.bytes, BLOB_HEAD, BLOB_HEAD_BYTES) != 0)
        return false;
    memcpy(ret_key->b, blob.bytes + BLOB_HEAD_BYTES, sizeof(ret_key->b));
    return true;
}

static enum ssh_key_verdict judge(struct span type, struct span digits, struct key *ret_key)
{
    if (type.size == strlen(SSH_KEY_TYPE) && span_begins_with_text(type, SSH_KEY_TYPE))
        return decode(digits, ret_key) ? SSH_KEY_OK : SSH_KEY_DAMAGED;
    if (!span_begins_with_text(digits, "AAAA"))
        return SSH_KEY_NONE;
    if (span_begins_with_text(type, "sk-"))
        return SSH_KEY_FIDO;
    if (contains(type, "-cert-v01@"))
        return SSH_KEY_CERTIFICATE;
    if (span_begins_with_text(type, "ssh-rsa"))
        return SSH_KEY_RSA;
    return span_begins_with_text(type, "ssh-") || span_begins_with_text(type, "ecdsa-")
               ? SSH_KEY_OTHER_TYPE
               : SSH_KEY_NONE;
}

/* A line may have been wrapped after the key's type, so the digits may begin `later_lines`. */
static enum ssh_key_verdict read_line(struct span line, struct span later_lines,
                                      struct key *ret_key)
{
    bool is_marked = false;

    for (struct span word = take_word(&line); word.size > 0 && word.data[0] != '#';) {
        const struct span next = take_word(&line);
        const enum ssh_key_verdict verdict =
            judge(word, next.size > 0 ? next : take_word(&later_lines), ret_key);
        if (verdict != SSH_KEY_NONE)
            return is_marked ? SSH_KEY_MARKED : verdict;
        is_marked |= contains(word, "cert-authority") || span_begins_with_text(word, "@revoked");
        word = next;
    }
    return SSH_KEY_NONE;
}

enum ssh_key_verdict ssh_key_read(struct span text, struct key *ret_key)
{
    enum ssh_key_verdict result = SSH_KEY_NONE;
    struct key found = {{0}};

    while (text.size > 0) {
        const struct span line = take_line(&text);
        struct key key = {{0}};
        const enum ssh_key_verdict verdict = read_line(line, text, &key);
        if (verdict == SSH_KEY_OK && result == SSH_KEY_OK && !key_eq(&key, &found))
            return SSH_KEY_SEVERAL;
        if (verdict == SSH_KEY_OK)
            found = key;
        result = verdict > result ? verdict : result;
    }
    if (result == SSH_KEY_OK)
        *ret_key = found;
    return result;
}

bool ssh_key_is_in(struct span text)
{
    struct key key;

    return ssh_key_read(text, &key) != SSH_KEY_NONE;
}

const char *ssh_key_flaw(enum ssh_key_verdict verdict)
{
    static const char *const flaws[] = {
        [SSH_KEY_OTHER_TYPE] = "is an OpenSSH key of another type than ssh-ed25519" MAKE_ONE,
        [SSH_KEY_RSA] = "is an OpenSSH RSA key, but only ssh-ed25519 keys work" MAKE_ONE,
        [SSH_KEY_CERTIFICATE] = "is an OpenSSH certificate; name the key's own .pub file",
        [SSH_KEY_FIDO] = "is a FIDO security key, whose signatures a cluster cannot check" MAKE_ONE,
        [SSH_KEY_MARKED] = "is marked as cert-authority or as revoked; name the person's own key",
        [SSH_KEY_DAMAGED] = "the ssh-ed25519 key is cut off or damaged; copy its whole line again, "
                            "and put it in quotes on a command line",
        [SSH_KEY_SEVERAL] = "holds several ssh-ed25519 keys; give only the line of the one that is "
                            "meant",
    };

    return flaws[verdict];
}
