using Microsoft.Extensions.Logging;

namespace Hive.Features.Acme;

internal static partial class LogMessages
{
    [LoggerMessage(Level = LogLevel.Information, Message = "The authority has issued the certificate for Secret {Space}/{Secret}")]
    public static partial void CertificateIssued(this ILogger log, string space, string secret);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The order for Secret {Space}/{Secret} fails: {Problem}")]
    public static partial void OrderFailed(this ILogger log, string space, string secret, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Secret {Space}/{Secret} is damaged. Hive writes it again if it is needed")]
    public static partial void SecretDamaged(this ILogger log, string space, string secret);

    [LoggerMessage(Level = LogLevel.Error, Message = "No certificates are ordered: {Problem}")]
    public static partial void OrdersStopped(this ILogger log, string problem);
}
