namespace Hive.Configuration;

/// <summary>An error that the user can correct. Printed without a stack trace, with exit code 2.</summary>
public sealed class UsageException(string message) : Exception(message);
