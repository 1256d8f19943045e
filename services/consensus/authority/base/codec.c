#include "services/consensus/authority/base/codec.h"

#include "common/pure/base/must.h"

constexpr unsigned INTEGER_BYTES_MAX = 10;

static void hand_over(struct codec *codec)
{
    const struct codec_sink *sink = codec->sink;

    (void)codec_expect(codec, sink->put(sink->context, span_of(sink->piece, codec->n_written)),
                       "a piece could not be written");
    codec->n_written = 0;
}

static void write_bytes(struct codec *codec, const uint8_t *bytes, size_t size)
{
    const struct codec_sink *sink = codec->sink;

    MUST(sink->piece_size > 0);
    while (size > 0 && codec_is_good(codec)) {
        size_t room = sink->piece_size - codec->n_written, n = size < room ? size : room;
        memcpy(sink->piece + codec->n_written, bytes, n);
        codec->n_written += n;
        bytes += n;
        size -= n;
        if (codec->n_written == sink->piece_size)
            hand_over(codec);
    }
}

static bool has_unread(struct codec *codec)
{
    if (codec->unread.size == 0)
        codec->unread = codec->source->next(codec->source->context);
    return codec->unread.size > 0;
}

static void read_bytes(struct codec *codec, uint8_t *bytes, size_t size)
{
    while (size > 0 && codec_is_good(codec) &&
           codec_expect(codec, has_unread(codec), "it ends too early")) {
        size_t n = size < codec->unread.size ? size : codec->unread.size;
        memcpy(bytes, codec->unread.data, n);
        codec->unread = span_of(codec->unread.data + n, codec->unread.size - n);
        bytes += n;
        size -= n;
    }
    if (size > 0)
        memset(bytes, 0, size);
}

void codec_bytes(struct codec *codec, void *bytes, size_t size)
{
    if (codec_loads(codec))
        read_bytes(codec, bytes, size);
    else
        write_bytes(codec, bytes, size);
}

static void write_integer(struct codec *codec, uint64_t value)
{
    uint8_t spare[INTEGER_BYTES_MAX];
    bool is_in_place =
        codec_is_good(codec) && codec->sink->piece_size - codec->n_written > INTEGER_BYTES_MAX;
    uint8_t *out = is_in_place ? codec->sink->piece + codec->n_written : spare;
    size_t n = 0;

    for (; value >= 0x80; value >>= 7)
        out[n++] = (uint8_t)(value | 0x80);
    out[n++] = (uint8_t)value;
    if (is_in_place)
        codec->n_written += n;
    else
        write_bytes(codec, spare, n);
}

static uint8_t read_byte(struct codec *codec)
{
    uint8_t byte;

    if (codec->unread.size == 0) {
        read_bytes(codec, &byte, 1);
        return byte;
    }
    codec->unread.size--;
    return *codec->unread.data++;
}

static uint64_t read_integer(struct codec *codec, uint64_t max)
{
    uint64_t value = 0;
    uint8_t byte = 0x80;

    for (unsigned int shift = 0; byte >= 0x80 && codec_is_good(codec); shift += 7) {
        byte = read_byte(codec);
        (void)codec_expect(codec, (shift == 0 || byte != 0) && (shift < 63 || byte == 1),
                           "an integer is malformed");
        value |= (uint64_t)(byte & 0x7f) << shift;
    }
    return codec_expect(codec, value <= max, "a number or link is out of range") ? value : 0;
}

void codec_u64(struct codec *codec, uint64_t *value)
{
    if (codec_loads(codec))
        *value = read_integer(codec, UINT64_MAX);
    else
        write_integer(codec, *value);
}

void codec_count(struct codec *codec, uint32_t *value, uint32_t max)
{
    if (codec_loads(codec))
        *value = (uint32_t)read_integer(codec, max);
    else if (codec_expect(codec, *value <= max, "a number or link is out of range"))
        write_integer(codec, *value);
}

void codec_u32(struct codec *codec, uint32_t *value)
{
    codec_count(codec, value, UINT32_MAX);
}

void codec_bool(struct codec *codec, bool *value)
{
    if (codec_loads(codec))
        *value = read_integer(codec, 1) != 0;
    else
        write_integer(codec, *value);
}

void codec_slot(struct codec *codec, uint32_t *slot, uint32_t n_slots)
{
    uint32_t number = *slot + 1;

    codec_count(codec, &number, n_slots);
    if (codec_loads(codec))
        *slot = number - 1;
}

void codec_text(struct codec *codec, void *bytes, uint32_t *size, uint32_t max)
{
    codec_count(codec, size, max);
    codec_bytes(codec, bytes, *size);
}

void codec_string(struct codec *codec, char *text, size_t capacity)
{
    uint32_t size = codec_loads(codec) ? 0 : (uint32_t)strlen(text);

    codec_text(codec, text, &size, (uint32_t)capacity - 1);
    if (codec_loads(codec))
        text[size] = '\0';
    (void)codec_expect(codec, strlen(text) == size, "a name holds a zero byte");
}

void codec_optional_hash(struct codec *codec, struct hash *hash)
{
    bool is_there = !codec_loads(codec) && !hash_is_zero(hash);

    codec_bool(codec, &is_there);
    if (!is_there)
        return;
    codec_hash(codec, hash);
    (void)codec_expect(codec, !hash_is_zero(hash), "an id is zero");
}

const char *codec_end(struct codec *codec)
{
    if (!codec_is_good(codec))
        return codec->fault;
    if (codec_loads(codec))
        (void)codec_expect(codec, !has_unread(codec), "bytes follow its end");
    else if (codec->n_written > 0)
        hand_over(codec);
    return codec->fault;
}
