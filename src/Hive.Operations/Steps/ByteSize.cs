using System.Globalization;

namespace Hive.Operations;

public static class ByteSize
{
    /// <summary>Returns a text such as <c>1.5Mi</c>, or a question mark for null.</summary>
    public static string Text(long? bytes)
    {
        if (bytes is not { } known) return "?";
        int unit = Math.Clamp((int)long.Log2(Math.Max(known, 1)) / 10, 1, 4);
        return string.Create(CultureInfo.InvariantCulture, $"{known / Math.Pow(1024, unit):0.#}{" KMGT"[unit]}i");
    }
}
