#include "common/platform/os/explain.h"

#include <errno.h>
#include <stdarg.h>

#include "common/pure/base/advice.h"

enum apm_err explain(struct error_detail *ret_detail, enum apm_err err, const char *format, ...)
{
    if (ret_detail == nullptr)
        return err;
    va_list args;
    va_start(args, format);
    /* Cut text is still worth showing. */
    if (vsnprintf(ret_detail->text, sizeof(ret_detail->text), format, args) >=
        (int)sizeof(ret_detail->text))
        advice_mend_cut(ret_detail->text);
    va_end(args);
    return err;
}

enum apm_err explain_advice(struct error_detail *ret_detail, enum apm_err err, const char *format,
                            ...)
{
    if (ret_detail == nullptr)
        return err;
    va_list args;
    va_start(args, format);
    advice_vwrite(ret_detail->text, sizeof(ret_detail->text), format, args);
    va_end(args);
    return err;
}

enum apm_err err_of_errno(int error)
{
    switch (error) {
    case ENOENT:
    case ENOTDIR:
        return APM_ERR_NOT_FOUND;
    case EACCES:
    case EPERM:
        return APM_ERR_DENIED;
    case EROFS:
        return APM_ERR_READ_ONLY;
    case ENOSPC:
        return APM_ERR_NO_SPACE;
    case EDQUOT:
        return APM_ERR_QUOTA;
    case EFBIG:
        return APM_ERR_FILE_LIMIT;
    case EISDIR:
        return APM_ERR_IS_DIRECTORY;
    case ENAMETOOLONG:
        return APM_ERR_NAME_TOO_LONG;
    case ELOOP:
        return APM_ERR_SYMBOLIC_LINK;
    case EMFILE:
    case ENFILE:
        return APM_ERR_NO_DESCRIPTORS;
    case ENOMEM:
        return APM_ERR_NO_MEMORY;
    case EADDRINUSE:
        return APM_ERR_PORT_IN_USE;
    default: /* errno is not an enum of ours */
        return APM_ERR_IO;
    }
}
