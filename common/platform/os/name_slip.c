#include "common/platform/os/name_slip.h"

#include <ctype.h>
#include <string.h>

const char *name_slip(const char *name)
{
    if (name[0] == 0)
        return "";
    const char last = name[strlen(name) - 1];
    if (strchr(name, '\r') != nullptr)
        return "; the name has a carriage return, as a file with CRLF line ends leaves it";
    if (strchr("\"'", name[0]) != nullptr || strchr("\"'", last) != nullptr)
        return "; the quotation marks have become part of the name";
    if (isspace((unsigned char)name[0]) || isspace((unsigned char)last))
        return "; the name begins or ends with a space or a line end";
    if (name[0] == '~' || strchr(name, '$') != nullptr)
        return "; no shell has expanded the ~ or $ in the name";
    return "";
}
