namespace Hive.Scenarios;

/// <summary>What can be seen of a scenario at one time: a set of facts for each subject, such as <c>Pod web-h1-*</c>.</summary>
/// <param name="Label">The number of the step. <c>2.1</c> is the first round of the nodes after step 2.</param>
internal sealed record Observation(string Label, Dictionary<string, HashSet<string>> Subjects)
{
    public IEnumerable<string> Lines => Subjects.SelectMany(subject => subject.Value.Select(fact => $"{subject.Key}: {fact}"));

    /// <summary>The lines that the other observation lacks.</summary>
    public IEnumerable<string> Except(Observation other)
    {
        foreach ((string subject, HashSet<string> facts) in Subjects)
        {
            HashSet<string>? known = other.Subjects.GetValueOrDefault(subject);
            // One line is enough for a whole object.
            IEnumerable<string> lacking = known is not null ? facts.Where(fact => !known.Contains(fact))
                : facts.FirstOrDefault(fact => fact.StartsWith("count ", StringComparison.Ordinal)) is { } count ? [count] : facts;
            foreach (string fact in lacking) yield return $"{subject}: {fact}";
        }
    }
}
