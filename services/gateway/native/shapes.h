/*
 * shapes - the values that several operations take or answer with.
 */
#ifndef APM2_NATIVE_SHAPES_H
#define APM2_NATIVE_SHAPES_H

#include "services/gateway/native/shape.h"

#define PAGE_ROWS_DEFAULT 1000u
#define PAGE_ROWS_MAX 5000u

extern const struct text_form form_word; /* printable ASCII without blanks */
extern const struct text_form form_hex;
extern const struct text_form form_text; /* any, without U+0000 */

extern const struct shape shape_nothing; /* an object without members */
extern const struct shape shape_anything;
extern const struct shape shape_any_object;
extern const struct shape shape_number;
extern const struct shape shape_flag;
extern const struct shape shape_text;
extern const struct shape shape_text_or_null;
extern const struct shape shape_texts;

extern const struct shape shape_name, shape_object_name;     /* below the caller's prefix */
extern const struct shape shape_prefix, shape_object_prefix; /* see job_prefix */
extern const struct shape shape_id;   /* of a capability, an event type or a state */
extern const struct shape shape_hash; /* 32 bytes in hex */
extern const struct shape shape_base64;
/* The text fits shape_base64. Unlike libsodium, this ignores the spare bits, as the pattern does.
 */
uint8_t *shape_base64_decode(const char *text, size_t *ret_size);
extern const struct shape shape_ttl;
extern const struct shape shape_wait;
extern const struct shape shape_limit; /* rows of a page */
extern const struct shape shape_idempotency_key;

extern const struct shape shape_blocker; /* the lease that is in the way */
extern const struct shape shape_error;

/* The members that the library adds to a confirmed read. */
#define CONFIRMATION_MEMBERS                                                                       \
    MUST_HAVE("confirmed", shape_flag, "Always true: f + 1 validators agree on this."),            \
        MAY_HAVE("contradicted_by", shape_texts, "Validators that were caught lying so far.")

#define PAGE_INPUT_MEMBERS                                                                         \
    MAY_HAVE("after", shape_object_prefix,                                                         \
             "The page begins behind this name: the last page's `next`."),                         \
        MAY_HAVE("limit", shape_limit, "At most so many rows. The default is 1000.")

#define PAGE_OUTPUT_MEMBERS                                                                        \
    MUST_HAVE("count", shape_number, "How many rows all pages have together."),                    \
        MUST_HAVE("skipped", shape_number, "How many rows come before this page."),                \
        MAY_HAVE("next", shape_text, "Pass it as `after` for the next page. The last has none.")

/* What apm2_call_window answers beside its rows. */
#define WINDOW_MEMBERS                                                                             \
    PAGE_OUTPUT_MEMBERS,                                                                           \
        MUST_HAVE("height", shape_number, "The page shows the state after this block."),           \
        MUST_HAVE("next_seq", shape_number, "The first record that the page does not include."),   \
        CONFIRMATION_MEMBERS

#endif
