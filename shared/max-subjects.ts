// The number of subjects that a warning, guard or failure lists at most.

/** A finding is stored with every save of its operation, and a drain can affect thousands of services. */
export const maxSubjects = 50;
