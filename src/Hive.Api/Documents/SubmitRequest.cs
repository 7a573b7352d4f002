namespace Hive.Api.Documents;

/// <summary>Body of <c>POST /submit_task</c>.</summary>
public sealed record SubmitRequest(string? Text);
