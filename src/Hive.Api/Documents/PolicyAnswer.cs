using Hive.Objects;

namespace Hive.Api.Documents;

/// <param name="Tag">Changes when the policies change.</param>
/// <param name="Revision">The state from which the policies were computed. If a drone gets answers
/// from two queens, it keeps the newer one.</param>
public sealed record PolicyAnswer(string Tag, long Revision, NodePolicies Policies);
