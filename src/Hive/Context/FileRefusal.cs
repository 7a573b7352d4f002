using System.Runtime.InteropServices;

namespace Hive.Context;

/// <summary>Explains errors of the file system that the user can correct.</summary>
internal static class FileRefusal
{
    // On Linux, the HResult of an IOException is the error number.
    private const int NotPermitted = 1, AccessDenied = 13, NoSpace = 28, ReadOnly = 30, QuotaExceeded = 122;

    /// <summary>One line with the path and the remedy. Null for any other exception, which is a bug.</summary>
    public static string? Explain(Exception failure) => failure switch
    {
        UnauthorizedAccessException or IOException { HResult: NotPermitted or AccessDenied } =>
            $"{failure.Message.TrimEnd('.')}. Choose a place that you can use, or run this as the user who owns it",
        IOException { HResult: ReadOnly } => $"{failure.Message}. Choose a place that you can write",
        IOException { HResult: NoSpace or QuotaExceeded } => $"{failure.Message}. Free some space there, or choose another place",
        _ => null,
    };

    /// <summary>The system's words for the error, without the path.</summary>
    public static string Reason(Exception failure) => failure switch
    {
        UnauthorizedAccessException => Marshal.GetPInvokeErrorMessage(AccessDenied),
        IOException { HResult: > 0 } => Marshal.GetPInvokeErrorMessage(failure.HResult),
        _ => failure.Message.TrimEnd('.'),
    };
}
